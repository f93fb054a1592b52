# The image: agent, kumkictl and PostgreSQL on Debian trixie. Built from Debian's packages and Maven's artefacts alone; where
# no image registry is reached, compose/offline-base.sh makes the base first. Plain Dockerfile syntax on purpose (no
# heredocs, mounts or links), so that old builders read it. docs/start/container.md says how to use it.
ARG BASE=debian:trixie-slim
ARG PG_MAJOR=17
# Each becomes the package postgresql-PG_MAJOR-NAME.
ARG EXTENSIONS="cron decoderbufs pgaudit pgvector repack wal2json"

# The arguments of other images, which Docker would otherwise ignore.
FROM ${BASE} AS arguments
ARG PG_MAJOR
ARG POSTGRES_MAJOR_VERSION POSTGIS_MAJOR_VERSION POSTGIS_MINOR_VERSION POSTGIS_MINOR_RELEASE \
    DISTRO IMAGE_VERSION IMAGE_VARIANT GENERATE_ALL_LOCALE LANGS BUILD_TIMESCALE TIMESCALE_VERSION
COPY packaging/image/check-arguments /
RUN /check-arguments

# The packages come early, so that a missing one is reported before Maven runs.
FROM ${BASE} AS base
ARG PG_MAJOR
ARG EXTENSIONS
# "yes" adds PostgreSQL's own package source. Debian ships its key, so only a mirror with another one needs PGDG_KEY.
ARG PGDG=no
ARG PGDG_SOURCE=https://apt.postgresql.org/pub/repos/apt
ARG PGDG_KEY=
COPY packaging/image/packages.sh packaging/image/prepare-base /opt/kumki/image/
RUN /opt/kumki/image/prepare-base

FROM base AS server
ARG PG_MAJOR
ARG EXTENSIONS
ARG LOCALES=en_US
ARG POSTGRES_UID=999
ARG POSTGRES_GID=999
# The user comes before the package, which would take the next free number. The package would also create a cluster.
# A new volume gets owner and mode of the directory that it covers. The world-writable ones allow "docker run --user".
# The volume has no sticky bit, so that the entry point can remove the empty data/ for such a user.
RUN set -eux; \
    groupadd --system --gid "$POSTGRES_GID" postgres; \
    useradd --system --uid "$POSTGRES_UID" --gid postgres --home-dir /var/lib/postgresql --shell /bin/bash postgres; \
    mkdir -p /etc/postgresql-common /usr/share/man/man1 /usr/share/man/man7; \
    echo 'create_main_cluster = false' >/etc/postgresql-common/createcluster.conf; \
    apt-get update; \
    DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends "postgresql-$PG_MAJOR" \
        tini locales libnss-wrapper openssl ca-certificates zstd pgbackrest pgbouncer prometheus-postgres-exporter \
        $(for name in $EXTENSIONS; do echo "postgresql-$PG_MAJOR-$name"; done); \
    for name in $LOCALES; do localedef -i "$name" -c -f UTF-8 "$name.UTF-8"; done; \
    apt-get clean; \
    rm -rf /var/lib/apt/lists/* /var/log/*.log /var/log/apt/* /var/cache/debconf/*-old; \
    rm -rf /usr/share/i18n/locales /usr/share/postgresql/*/man /usr/share/man/*/* /usr/share/doc/*/changelog*; \
    rm -rf /var/lib/postgresql; \
    install -d -o postgres -g postgres -m 1777 /var/run/postgresql; \
    install -d -o postgres -g postgres -m 0777 /var/lib/postgresql; \
    install -d -o postgres -g postgres -m 0700 /var/lib/postgresql/data; \
    mkdir /docker-entrypoint-initdb.d
# Such as "15": the versions whose volumes the image can run and upgrade.
ARG OLD_MAJORS=
ARG POSTGIS=no
COPY packaging/image/install-options /opt/kumki/image/
RUN /opt/kumki/image/install-options
# Such as postgresql-17-citus-14.1. Debian has none, so it comes from the package source of Citus's makers.
ARG CITUS_PACKAGE=
ARG CITUS_SOURCE=https://repos.citusdata.com/community
ARG CITUS_KEY_FINGERPRINT=
COPY packaging/image/install-citus /opt/kumki/image/
RUN /opt/kumki/image/install-citus

FROM arguments AS sources
ARG STAGE=build
LABEL io.kumki.stage=$STAGE
COPY . /src
RUN rm -r /src/packaging/image

FROM ${BASE} AS build
# Whose images these are: tools/test/run-containers clears away old ones of its own.
ARG STAGE=build
LABEL io.kumki.stage=$STAGE
# The packages' alternatives want the manuals' directories, which a slim base lacks.
RUN set -eux; \
    mkdir -p /usr/share/man/man1; \
    apt-get update; \
    apt-get install -y --no-install-recommends openjdk-25-jdk-headless ca-certificates-java; \
    apt-get clean; \
    rm -rf /var/lib/apt/lists/*
# A Java of only the modules we need: a tenth of the package's size. Its path says 25, so that lib/find-java finds it.
# The class archive for heaps above 32 GB is never used.
RUN set -eux; \
    jdk=$(echo /usr/lib/jvm/java-25-openjdk-*); \
    "$jdk/bin/jlink" --output /opt/java-25 --strip-java-debug-attributes --no-header-files --no-man-pages \
        --compress zip-0 --generate-cds-archive --add-modules \
        java.base,java.logging,java.management,java.naming,java.net.http,java.security.jgss,java.security.sasl,java.sql,java.transaction.xa,java.xml,jdk.management,jdk.naming.dns,jdk.net,jdk.unsupported; \
    rm -f /opt/java-25/lib/server/classes_nocoops*.jsa; \
    ln -s "$jdk" /opt/jdk
ENV JAVA_HOME=/opt/jdk
# A distribution that was made before (tools/build/make-distribution), its place in the context: for CI, which has just tested its jars.
# Without one, Maven makes it here.
ARG DISTRIBUTION=
RUN set -eux; \
    if [ -z "$DISTRIBUTION" ]; then \
        apt-get update; \
        apt-get install -y --no-install-recommends maven gcc libc6-dev; \
        apt-get clean; \
        rm -rf /var/lib/apt/lists/*; \
    fi
WORKDIR /src
# First the poms alone: the artefacts they fetch stay in a layer that a change of a source leaves alone.
COPY tools/deps/fetch-maven tools/deps/
COPY .mvn .mvn
COPY pom.xml ./
COPY common/pom.xml common/
COPY dcs/pom.xml dcs/
COPY config/pom.xml config/
COPY health/pom.xml health/
COPY ha/pom.xml ha/
COPY restapi/pom.xml restapi/
COPY agent/pom.xml agent/
COPY ctl/pom.xml ctl/
COPY image/pom.xml image/
COPY tools/pom.xml tools/
RUN set -eu; \
    if [ -z "$DISTRIBUTION" ]; then \
        maven=$(tools/deps/fetch-maven); \
        "$maven/mvn" -B -ntp -q -Dquick -DskipTests -Pdistribution,components -Ddistribution.lib=/tmp/lib -pl agent,ctl -am package; \
    fi
# Without packaging/image, so that a changed entry point doesn't run Maven again.
COPY --from=sources /src .
# The class archives name path, size and time of each jar: they are made where the jars will be, with the Java that will
# run them, and all jars get one time, so that a layer taken from the cache still fits.
RUN set -eux; \
    [ -n "$DISTRIBUTION" ] || MVN_ARGS=-Dquick KUMKI_CLASS_ARCHIVES=no tools/build/make-distribution; \
    cp -r "${DISTRIBUTION:-target/kumki}" /opt/kumki; \
    [ -f /opt/kumki/kumki.cdx.json ] || { echo "the distribution has no list of components; run make build while Maven is online" >&2; exit 1; }; \
    find /opt/kumki -exec touch -d 2026-01-01T00:00:00Z {} +; \
    JAVA_HOME=/opt/java-25 /opt/kumki/lib/make-class-archives; \
    mkdir -p /opt/own/lib /opt/own/bin; \
    mv /opt/kumki/lib/kumki* /opt/own/lib/; \
    mv /opt/kumki/bin/* /opt/own/bin/

FROM server
ARG PG_MAJOR
COPY --from=build /opt/java-25 /opt/java-25
COPY --from=build /opt/kumki /opt/kumki
COPY --from=build /opt/own /opt/kumki
RUN set -eu; \
    sed -i '1i [global:archive-push]\ncompress-type=zst\n' /etc/pgbackrest.conf; \
    chmod a+r /etc/pgbackrest.conf; \
    chmod 1777 /var/log/pgbackrest /var/lib/pgbackrest; \
    install -d -m 1777 /var/spool/pgbackrest /opt/archivedir /usr/local/openerp/backups; \
    ln -s /opt/kumki/bin/kumki /opt/kumki/bin/kumkictl /opt/kumki/image/healthcheck.sh /usr/local/bin/; \
    mkdir -p /opt/container/entrypoint.d/scripts/runtime; \
    ln -s /opt/kumki/image/healthcheck.sh /opt/container/entrypoint.d/scripts/runtime/; \
    for name in psql pg_dump pg_dumpall pg_restore pg_isready createdb dropdb createuser vacuumdb; do \
        ln -s /opt/kumki/image/client "/usr/local/bin/$name"; \
    done
COPY packaging/image/kumki.yml /etc/kumki/kumki.yml
COPY packaging/image/entrypoint packaging/image/first-start packaging/image/client packaging/image/pooler-sidecar packaging/image/healthcheck.sh /opt/kumki/image/
ENV PATH=/usr/local/bin:/usr/lib/postgresql/${PG_MAJOR}/bin:/usr/sbin:/usr/bin:/sbin:/bin \
    JAVA_HOME=/opt/java-25 \
    LANG=C.UTF-8 \
    PATRONICTL_CONFIG_FILE=/etc/kumki/kumki.yml \
    KUMKI_IMAGE_BIN_DIR=/usr/lib/postgresql/${PG_MAJOR}/bin
LABEL org.opencontainers.image.title="Kumki" \
      org.opencontainers.image.description="PostgreSQL with a high-availability agent" \
      org.opencontainers.image.version="0.8.0" \
      org.opencontainers.image.licenses="Apache-2.0"
USER postgres
VOLUME /var/lib/postgresql
EXPOSE 5432 6432 8008 8008/udp
STOPSIGNAL SIGTERM
# Failures don't count until the first success, because the first base backup may take hours.
HEALTHCHECK --interval=5s --timeout=3s --start-period=24h --retries=3 CMD ["kumki", "healthcheck", "postgresql"]
ENTRYPOINT ["/usr/bin/tini", "--", "/opt/kumki/image/entrypoint"]
CMD ["kumki", "/etc/kumki/kumki.yml"]
