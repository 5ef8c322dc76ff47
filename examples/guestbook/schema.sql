create table entries (id bigint generated always as identity primary key, body text not null);
