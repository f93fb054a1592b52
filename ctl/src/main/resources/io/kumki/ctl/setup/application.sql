-- Written by "kumkictl install". The member that creates the cluster runs this once.
-- These keep the password out of the log.
SET log_min_error_statement = panic;
SET log_min_duration_statement = -1;
CREATE ROLE "{{role}}" LOGIN PASSWORD {{application_password}};
CREATE DATABASE "{{database}}" OWNER "{{role}}";
