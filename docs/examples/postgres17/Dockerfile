FROM debian:13-slim
# More of Debian's packages, such as postgresql-17-pgvector.
ARG PACKAGES=
RUN mkdir -p /etc/postgresql-common/createcluster.d \
    && echo 'create_main_cluster = false' >/etc/postgresql-common/createcluster.d/none.conf \
    && apt-get update \
    && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends \
        postgresql-17 patroni python3-etcd etcd-server pgbackrest openssl ca-certificates locales tzdata-legacy $PACKAGES \
    && rm -rf /var/lib/apt/lists/*
# Dumps of Docker's image `postgres` name this locale.
RUN locale -a | grep -q en_US.utf8 || localedef -i en_US -f UTF-8 en_US.UTF-8
COPY *.py pgbackrest-push.sh /opt/database/
# The files in the volumes keep their owner, so its number must not depend on the packages.
RUN groupmod -o -g 999 postgres && usermod -o -u 999 postgres \
    && install -d -o postgres -g postgres /data /run/postgresql \
    && chmod -R a+rx /opt/database && ln -s /opt/database/database.py /usr/local/bin/database
ENV LANG=en_US.utf8 PATH=/usr/lib/postgresql/17/bin:/usr/local/bin:/usr/bin:/bin PATRONICTL_CONFIG_FILE=/run/postgresql/patroni.yml \
    PGBACKREST_CONFIG=/run/postgresql/pgbackrest.conf
USER postgres
CMD ["database", "run"]
