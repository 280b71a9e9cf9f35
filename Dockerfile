# The images of `make images`, for those who build with a container engine. See docs/operate/helm.md.
#
#   docker build --target charter --tag REGISTRY/charter:0.7.0 .
#   docker build --target charter-kubernetes --tag REGISTRY/charter-kubernetes:0.7.0 .

FROM rust:1.95-bookworm AS build
RUN apt-get update && apt-get install --yes --no-install-recommends python3-pip
WORKDIR /source
COPY . .
# COPY leaves the owner of a folder that exists, so the data folder is copied by itself.
RUN make images && mv target/images/roots /roots && mv /roots/charter/var/lib/charter /roots/data

FROM scratch AS charter-kubernetes
COPY --from=build /roots/charter-kubernetes /
LABEL org.opencontainers.image.title=charter-kubernetes org.opencontainers.image.licenses=Apache-2.0
USER 65532:65532
ENV PATH=/usr/bin:/bin
ENTRYPOINT ["/usr/bin/charter-kubernetes"]
CMD ["run"]

FROM scratch AS charter
COPY --from=build /roots/charter /
COPY --from=build --chown=65532:65532 /roots/data /var/lib/charter
LABEL org.opencontainers.image.title=charter org.opencontainers.image.licenses=Apache-2.0
USER 65532:65532
ENV PATH=/usr/bin:/bin XDG_DATA_HOME=/var/lib
ENTRYPOINT ["/usr/bin/charter"]
CMD ["serve"]
