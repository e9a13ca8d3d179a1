-- Exchange rates: several sources report them, and the median of the fresh ones
-- counts. Who asks while too few are fresh gets an error, never an old rate.
DIALECT 2;

CREATE TABLE pair (
  name    TEXT PRIMARY KEY,                              -- EURUSD
  sources INTEGER NOT NULL CHECK (sources > 0),          -- so many must be fresh
  minutes INTEGER NOT NULL CHECK (minutes > 0)           -- a report is fresh so long
);
CREATE TABLE report (
  pair   TEXT NOT NULL REFERENCES pair(name),
  source TEXT NOT NULL,                                  -- ag1…
  rate   INTEGER NOT NULL CHECK (rate > 0),              -- millionths: 1.0834 is 1083400
  at     INTEGER NOT NULL,                               -- ms since 1970
  PRIMARY KEY (pair, source)
);

CREATE ACTION set_pair(:name TEXT, :sources INTEGER DEFAULT 3, :minutes INTEGER DEFAULT 90) OWNER AS
BEGIN
  INSERT INTO pair VALUES (:name, :sources, :minutes)
    ON CONFLICT DO UPDATE SET sources = :sources, minutes = :minutes;
END;

-- :at is when the source had this rate. A report that arrives late, by a merge
-- or after a pause, is as old as it is, and does not replace a newer one.
CREATE ACTION report(:pair TEXT, :rate INTEGER, :at INTEGER) ROLE (source) AS
BEGIN
  INSERT INTO report VALUES (:pair, @caller, :rate, min(:at, @time))
    ON CONFLICT DO UPDATE SET rate = excluded.rate, at = excluded.at WHERE excluded.at > at;
END;

-- It is not READONLY, because such an action sees the time of the last block. On a
-- quiet day an old rate would look fresh.
CREATE ACTION rate(:pair TEXT) PUBLIC RETURNS (rate INTEGER) AS
BEGIN
  LET :needed = (SELECT sources FROM pair WHERE name = :pair);
  REQUIRE :needed IS NOT NULL ELSE 'no such pair: ' || :pair;
  LET :since = @time - (SELECT minutes FROM pair WHERE name = :pair) * 60000;
  LET :fresh = (SELECT count(*) FROM report WHERE pair = :pair AND at > :since);
  REQUIRE :fresh >= :needed ELSE :pair || ' has too few fresh reports: ' || :fresh || ' of ' || :needed;
  RETURN (SELECT rate FROM report WHERE pair = :pair AND at > :since ORDER BY rate LIMIT 1 OFFSET (:fresh - 1) / 2);
END;
