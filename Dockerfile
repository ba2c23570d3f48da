# The image of kv: `docker build --tag kv .` builds it from the source. scripts/image makes the same without a
# container engine; it sets ROOT to a Debian system in which it has run scripts/image-install.
ARG ROOT=installed

FROM gcc:16-trixie AS built
COPY . /source
WORKDIR /source
RUN scripts/bootstrap --no-tests --dpkg && scripts/build programs manual && scripts/package /package

FROM debian:13-slim AS installed
RUN --mount=from=built,source=/package,target=/package --mount=source=scripts/image-install,target=/image-install \
    /image-install /package/kv_*.deb

FROM $ROOT
LABEL org.opencontainers.image.title=kv org.opencontainers.image.licenses=Apache-2.0
ENV PATH=/usr/sbin:/usr/bin:/sbin:/bin KV_DIRECTORY=/data
USER 7001:7001
VOLUME /data
EXPOSE 7001 7002 7003 7004
CMD ["kv-serve"]
