# `make image` builds the files, and both tags.
FROM scratch AS programs
COPY bin/doorward bin/doorward-s3 bin/doorward-kubernetes /
COPY bin/doorward-licenses /usr/share/doc/doorward
# /tmp and /data, writable for any --user. A new volume inherits the mode of its mount point.
COPY bin/image-root /
ENV PATH=/
ENTRYPOINT ["/doorward"]

# For CI services, which cannot pass a command.
FROM programs AS standalone
EXPOSE 8470 9000
VOLUME /data
HEALTHCHECK --interval=2s --timeout=60s CMD ["/doorward", "status", "--ready", "--wait", "20s", "--endpoint", "http://127.0.0.1:8470"]
CMD ["standalone"]

FROM programs
EXPOSE 8470 8471
CMD ["server"]
