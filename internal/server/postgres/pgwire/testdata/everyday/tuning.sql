-- Settings that change no result
SELECT set_config('join_collapse_limit', '1', false), set_config('temp_buffers', '2048', false), set_config('constraint_exclusion', 'true', false)
SELECT set_config('log_min_duration_statement', '2000ms', false), set_config('log_temp_files', '-1', false), set_config('jit_above_cost', '1e7', false)
SET join_collapse_limit = 0
SET tcp_keepalives_idle = '1min'
SET client_encoding = 'sql-ascii'
SELECT pg_client_encoding()
