DIALECT 2;
CREATE TABLE invoice (
  id       SERIAL PRIMARY KEY,
  customer VARCHAR(20) NOT NULL,
  total    DECIMAL(12,2) NOT NULL,
  due      DATE NOT NULL DEFAULT '2027-01-31',
  paid     BOOLEAN NOT NULL DEFAULT FALSE,
  sent     TIMESTAMPTZ DEFAULT now(),
  grace    INTERVAL DEFAULT '14 days',
  token    UUID DEFAULT gen_random_uuid(),
  details  JSON DEFAULT '{"lines": 1}',
  weight   REAL DEFAULT 0.5,
  obsolete TEXT DEFAULT 'old'
);
CREATE ACTION bill(:customer TEXT, :total DECIMAL(12,2)) PUBLIC AS
BEGIN INSERT INTO invoice (customer, total) VALUES (:customer, :total); END;
