FROM scratch
COPY version /version
ENV PATH=/bin VERSION=built
CMD ["sleep", "1000000"]
