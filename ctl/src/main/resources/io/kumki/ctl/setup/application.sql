-- Written by "kumkictl install". The member that creates the cluster runs this once.
-- This keeps the password out of the log.
{{no_logging}};
CREATE ROLE "{{role}}" LOGIN PASSWORD {{application_password}};
CREATE DATABASE "{{database}}" OWNER "{{role}}";
