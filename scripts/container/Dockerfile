# The system in which scripts/container/run builds and runs Muster. The context is the directory scripts/.
# A package that is built on Debian 12 also installs on newer systems.
ARG BASE=debian:12
FROM ${BASE}
COPY install-packages /usr/local/bin/
RUN install-packages container build
ARG SETS
RUN install-packages ${SETS}
ENV MUSTER_IN_CONTAINER=0 HOME=/state/home
ENTRYPOINT ["/source/scripts/container/entrypoint"]
