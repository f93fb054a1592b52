CREATE TABLE flights (id int);
