#!/bin/sh
# The name under which compose files of other images call the health check.
exec kumki healthcheck "$@"
