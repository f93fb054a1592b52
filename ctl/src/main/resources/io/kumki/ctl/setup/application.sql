-- Written by "kumkictl install". The member that creates the cluster runs this once.
SET log_min_error_statement = panic; -- keeps the password out of the log
CREATE ROLE "{{role}}" LOGIN PASSWORD {{application_password}};
CREATE DATABASE "{{database}}" OWNER "{{role}}";
