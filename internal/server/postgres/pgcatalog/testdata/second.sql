DIALECT 2;
CREATE TABLE invoice (
  id INTEGER GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
  code VARCHAR(8) NOT NULL UNIQUE,
  net DECIMAL(12, 2) NOT NULL DEFAULT 0 CHECK (net >= 0),
  gross DECIMAL(12, 2) GENERATED ALWAYS AS (net * 1.19) STORED,
  digits TEXT GENERATED ALWAYS AS (hex(code)) STORED,
  paid BOOLEAN NOT NULL DEFAULT FALSE,
  due DATE CHECK (due > DATE '2000-01-01'),
  made TIMESTAMPTZ DEFAULT CURRENT_TIMESTAMP,
  token UUID DEFAULT gen_random_uuid(),
  weight REAL, grace INTERVAL, at TIME, extra JSONB
);
CREATE VIEW unpaid AS SELECT due + 30 AS latest, sum(gross) AS total FROM invoice WHERE NOT paid GROUP BY due;
CREATE ACTION fill() PUBLIC AS
BEGIN
  INSERT INTO invoice (code, net, due, weight, grace, at, extra) VALUES ('a', 12.5, '2024-02-29', 0.1, '1 month', '10:00', '{"a": 1}');
  INSERT INTO invoice (code) VALUES ('b');
END;
