-- What an adoption must know of a running server, as one JSON object. It changes nothing.
SELECT json_build_object(
  'standby', pg_is_in_recovery(),
  'dataDir', current_setting('data_directory'),
  'accessFile', pg_read_file(current_setting('hba_file')),
  'identFile', coalesce(pg_read_file(current_setting('ident_file'), 0, 1048576, true), ''),
  'settings', (SELECT json_object_agg(lower(name), setting)
               FROM (SELECT name, setting FROM pg_file_settings WHERE applied
                     UNION ALL
                     SELECT name, current_setting(name) FROM pg_settings WHERE source = 'command line') given),
  'freeTexts', ARRAY(SELECT lower(name) FROM pg_file_settings WHERE applied AND name ~ '[.]'
                     EXCEPT SELECT lower(name) FROM pg_settings WHERE vartype <> 'string'),
  'mistakes', ARRAY(SELECT concat_ws(' ', sourcefile || ':' || sourceline, name, '(' || error || ')')
                    FROM pg_file_settings WHERE error IS NOT NULL
                    UNION ALL
                    SELECT format('%s:%s (%s)', current_setting('hba_file'), line_number, error)
                    FROM pg_hba_file_rules WHERE error IS NOT NULL),
  'passwords', (SELECT json_object_agg(rolname, coalesce(rolpassword, '')) FROM pg_authid),
  'md5Roles', ARRAY(SELECT rolname FROM pg_authid WHERE rolcanlogin AND rolpassword LIKE 'md5%' ORDER BY 1),
  'databases', ARRAY(SELECT datname FROM pg_database ORDER BY 1),
  'unloggedIn', ARRAY({{unlogged}}),
  'locales', ARRAY(SELECT DISTINCT locale FROM pg_database, unnest(ARRAY[datcollate::text, datctype::text]) locale
                   WHERE locale !~ '^(C|POSIX)([.]|$)' ORDER BY 1),
  'tablespaces', ARRAY(SELECT spcname FROM pg_tablespace WHERE spcname NOT IN ('pg_default', 'pg_global') ORDER BY 1),
  'slots', ARRAY(SELECT slot_name FROM pg_replication_slots WHERE NOT temporary ORDER BY 1),
  'physicalSlots', ARRAY(SELECT slot_name FROM pg_replication_slots WHERE NOT temporary AND slot_type = 'physical' ORDER BY 1),
  'ipv6Clients', ARRAY(SELECT DISTINCT host(client_addr) FROM pg_stat_activity
                       WHERE family(client_addr) = 6 AND client_addr <> '::1' ORDER BY 1));
