FROM notes:1
RUN echo built >/www/origin
CMD ["httpd", "-f", "-p", "80", "-h", "/www"]
