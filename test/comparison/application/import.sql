create table steps (name text);
-- Longer than all retries of the health check.
select pg_sleep(90);
insert into steps values ('import');
