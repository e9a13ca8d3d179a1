--
-- PostgreSQL database dump
--

\restrict BTDmP5uyWN5JM84uLHlV6w80MGigEebcuanx42dNv8fq9TBEi1mKgof13pnqzg7

-- Dumped from database version 15.18 (Debian 15.18-0+deb12u1)
-- Dumped by pg_dump version 15.18 (Debian 15.18-0+deb12u1)

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

--
-- Name: audit; Type: SCHEMA; Schema: -; Owner: postgres
--

CREATE SCHEMA audit;


ALTER SCHEMA audit OWNER TO postgres;

--
-- Name: st; Type: TYPE; Schema: public; Owner: postgres
--

CREATE TYPE public.st AS ENUM (
    'open',
    'paid'
);


ALTER TYPE public.st OWNER TO postgres;

--
-- Name: f(); Type: FUNCTION; Schema: public; Owner: postgres
--

CREATE FUNCTION public.f() RETURNS trigger
    LANGUAGE plpgsql
    AS $$ begin
CREATE TABLE x(a int); return new; end $$;


ALTER FUNCTION public.f() OWNER TO postgres;

SET default_tablespace = '';

SET default_table_access_method = heap;

--
-- Name: log; Type: TABLE; Schema: audit; Owner: postgres
--

CREATE TABLE audit.log (
    what text
);


ALTER TABLE audit.log OWNER TO postgres;

--
-- Name: g(integer); Type: FUNCTION; Schema: public; Owner: postgres
--

CREATE FUNCTION public.g(a integer) RETURNS void
    LANGUAGE sql
    BEGIN ATOMIC
 INSERT INTO audit.log (what)
   VALUES ('no row'::text);
 INSERT INTO audit.log (what)
   VALUES (
         CASE
             WHEN (g.a > 0) THEN 'x'::text
             ELSE NULL::text
         END);
END;


ALTER FUNCTION public.g(a integer) OWNER TO postgres;

--
-- Name: h(integer); Type: FUNCTION; Schema: public; Owner: postgres
--

CREATE FUNCTION public.h(integer) RETURNS text
    LANGUAGE sql
    AS $_$ select $$;$$ || $1 $_$;


ALTER FUNCTION public.h(integer) OWNER TO postgres;

--
-- Name: orders; Type: TABLE; Schema: public; Owner: postgres
--

CREATE TABLE public.orders (
    customer integer NOT NULL,
    line integer NOT NULL,
    amount numeric(10,2) NOT NULL,
    at timestamp with time zone DEFAULT now(),
    state public.st,
    meta jsonb,
    pic bytea,
    w double precision,
    CONSTRAINT orders_amount_check CHECK ((amount >= (0)::numeric))
);


ALTER TABLE public.orders OWNER TO postgres;

--
-- Name: big; Type: VIEW; Schema: public; Owner: postgres
--

CREATE VIEW public.big AS
 SELECT orders.customer,
    orders.line,
    orders.amount,
    orders.at,
    orders.state,
    orders.meta,
    orders.pic,
    orders.w
   FROM public.orders
  WHERE (orders.amount > (10)::numeric);


ALTER TABLE public.big OWNER TO postgres;

--
-- Name: customer; Type: TABLE; Schema: public; Owner: postgres
--

CREATE TABLE public.customer (
    id integer NOT NULL,
    name character varying(80) NOT NULL,
    zip text,
    vip boolean DEFAULT false,
    note text,
    born date,
    tags text[],
    uid uuid
);


ALTER TABLE public.customer OWNER TO postgres;

--
-- Name: TABLE customer; Type: COMMENT; Schema: public; Owner: postgres
--

COMMENT ON TABLE public.customer IS 'it''s; 
-- no comment';


--
-- Name: customer_id_seq; Type: SEQUENCE; Schema: public; Owner: postgres
--

CREATE SEQUENCE public.customer_id_seq
    AS integer
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1;


ALTER TABLE public.customer_id_seq OWNER TO postgres;

--
-- Name: customer_id_seq; Type: SEQUENCE OWNED BY; Schema: public; Owner: postgres
--

ALTER SEQUENCE public.customer_id_seq OWNED BY public.customer.id;


--
-- Name: empty_one; Type: TABLE; Schema: public; Owner: postgres
--

CREATE TABLE public.empty_one (
    id bigint NOT NULL,
    x text,
    amount numeric(10,2)
);


ALTER TABLE public.empty_one OWNER TO postgres;

--
-- Name: empty_one_id_seq; Type: SEQUENCE; Schema: public; Owner: postgres
--

ALTER TABLE public.empty_one ALTER COLUMN id ADD GENERATED ALWAYS AS IDENTITY (
    SEQUENCE NAME public.empty_one_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);


--
-- Name: customer id; Type: DEFAULT; Schema: public; Owner: postgres
--

ALTER TABLE ONLY public.customer ALTER COLUMN id SET DEFAULT nextval('public.customer_id_seq'::regclass);


--
-- Data for Name: log; Type: TABLE DATA; Schema: audit; Owner: postgres
--

INSERT INTO audit.log VALUES ('a');
INSERT INTO audit.log VALUES (NULL);
INSERT INTO audit.log VALUES ('');


--
-- Data for Name: customer; Type: TABLE DATA; Schema: public; Owner: postgres
--

INSERT INTO public.customer VALUES (1, 'Abt, Anna', '01234', true, 'two
lines "q" \ x', '1980-01-02', '{a,b}', NULL);
INSERT INTO public.customer VALUES (2, 'Bob', '99999', false, '', NULL, NULL, NULL);
INSERT INTO public.customer VALUES (3, 'Zoë', NULL, false, NULL, NULL, NULL, NULL);


--
-- Data for Name: empty_one; Type: TABLE DATA; Schema: public; Owner: postgres
--



--
-- Data for Name: orders; Type: TABLE DATA; Schema: public; Owner: postgres
--

INSERT INTO public.orders VALUES (1, 1, 12.50, '2026-01-02 10:00:00+00', 'open', '{"a": 1}', '\x00ff10', 1.5e-07);
INSERT INTO public.orders VALUES (1, 2, 0.99, NULL, 'paid', NULL, NULL, 2.25);
INSERT INTO public.orders VALUES (2, 1, 120.00, NULL, NULL, NULL, '\x', NULL);


--
-- Name: customer_id_seq; Type: SEQUENCE SET; Schema: public; Owner: postgres
--

SELECT pg_catalog.setval('public.customer_id_seq', 3, true);


--
-- Name: empty_one_id_seq; Type: SEQUENCE SET; Schema: public; Owner: postgres
--

SELECT pg_catalog.setval('public.empty_one_id_seq', 1, false);


--
-- Name: customer customer_name_key; Type: CONSTRAINT; Schema: public; Owner: postgres
--

ALTER TABLE ONLY public.customer
    ADD CONSTRAINT customer_name_key UNIQUE (name);


--
-- Name: customer customer_pkey; Type: CONSTRAINT; Schema: public; Owner: postgres
--

ALTER TABLE ONLY public.customer
    ADD CONSTRAINT customer_pkey PRIMARY KEY (id);


--
-- Name: empty_one empty_one_pkey; Type: CONSTRAINT; Schema: public; Owner: postgres
--

ALTER TABLE ONLY public.empty_one
    ADD CONSTRAINT empty_one_pkey PRIMARY KEY (id);


--
-- Name: orders orders_pkey; Type: CONSTRAINT; Schema: public; Owner: postgres
--

ALTER TABLE ONLY public.orders
    ADD CONSTRAINT orders_pkey PRIMARY KEY (customer, line);


--
-- Name: log_what_idx; Type: INDEX; Schema: audit; Owner: postgres
--

CREATE INDEX log_what_idx ON audit.log USING btree (what);


--
-- Name: customer_lower_idx; Type: INDEX; Schema: public; Owner: postgres
--

CREATE UNIQUE INDEX customer_lower_idx ON public.customer USING btree (lower((name)::text));


--
-- Name: customer_zip_idx; Type: INDEX; Schema: public; Owner: postgres
--

CREATE UNIQUE INDEX customer_zip_idx ON public.customer USING btree (zip) WHERE vip;


--
-- Name: orders_at_idx; Type: INDEX; Schema: public; Owner: postgres
--

CREATE INDEX orders_at_idx ON public.orders USING btree (at);


--
-- Name: empty_one t; Type: TRIGGER; Schema: public; Owner: postgres
--

CREATE TRIGGER t BEFORE INSERT ON public.empty_one FOR EACH ROW EXECUTE FUNCTION public.f();


--
-- Name: orders orders_customer_fkey; Type: FK CONSTRAINT; Schema: public; Owner: postgres
--

ALTER TABLE ONLY public.orders
    ADD CONSTRAINT orders_customer_fkey FOREIGN KEY (customer) REFERENCES public.customer(id);


--
-- PostgreSQL database dump complete
--

\unrestrict BTDmP5uyWN5JM84uLHlV6w80MGigEebcuanx42dNv8fq9TBEi1mKgof13pnqzg7

