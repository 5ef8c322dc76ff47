services:
  escapes:
    image: box:1
    command: printf a\nb "c\td" 'e\nf' "\d" \& "" "g&h"
  query:
    image: box:1
    entrypoint: fetch http://web/?a=1&b=2
  redirection:
    image: box:1
    command: serve 2>errors
  substitution:
    image: box:1
    command: echo `date "+%s"; true` $$(id -u) end
