FROM scratch
ARG VERSION
COPY version /version
ENV PATH=/bin VERSION=$VERSION
CMD ["sleep", "1000000"]
