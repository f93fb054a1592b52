# Debian's Prometheus, for the profile "monitoring" of ha.yml.
ARG BASE=kumki-tools
FROM ${BASE}
RUN set -eux; \
    apt-get update; \
    apt-get install -y --no-install-recommends prometheus; \
    apt-get clean; \
    rm -rf /var/lib/apt/lists/*
USER prometheus
CMD ["prometheus"]
