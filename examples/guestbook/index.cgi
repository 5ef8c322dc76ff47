#!/bin/sh
# A CGI program. POST adds its body as an entry, and GET lists the entries.
PGPASSWORD=$(cat /run/secrets/db-password)
export PGPASSWORD

query='select body from entries order by id'
body=
if [ "$REQUEST_METHOD" = POST ]; then
  query="insert into entries (body) values (:'body') returning body"
  body=$(head -c 1000)
fi

# A node that loses power closes no connection. Without the timeouts a request would wait for minutes.
database='host=db user=postgres connect_timeout=2 tcp_user_timeout=5000 keepalives_idle=2 keepalives_interval=1'
if ! answer=$(echo "$query" | psql -qAt -v ON_ERROR_STOP=1 -v "body=$body" "$database"); then
  answer='The database does not answer.'
  printf 'Status: 503 Service Unavailable\r\n'
fi
printf 'Content-Type: text/plain; charset=utf-8\r\n\r\n%s\n' "$answer"
