# The build of check.yml. It fails if this directory's cluster doesn't have the edition 0.5, or belongs to another project.
ARG BASE
FROM ${BASE} AS check
ARG PROJECT
COPY . /compose
RUN bash /compose/unset/check

# The image doesn't keep .env.
FROM ${BASE}
COPY --from=check /compose/unset/check /
