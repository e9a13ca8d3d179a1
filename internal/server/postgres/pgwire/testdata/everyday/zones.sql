-- Names of time zones
SET timezone = 'america/port-AU-prince'
SELECT current_setting('timezone'), timestamptz '2026-07-01 12:00+00'
SET timezone = japan
SELECT current_setting('timezone'), timestamptz '2026-07-01 20:00+00'::date
SET timezone = 'kst-9'
SELECT current_setting('timezone'), timestamptz '2026-07-01 20:00+00'::timestamp
SELECT timestamptz '2026-07-01 12:00 america/new_york' AT TIME ZONE 'EUROPE/BERLIN'
