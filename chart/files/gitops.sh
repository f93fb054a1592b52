# Does what tools other than Helm may leave undone.

# Argo CD leaves out EndpointSlices by default. A slice made here is deleted with its Service.
ensure_slice() { # SERVICE
    local path=/apis/discovery.k8s.io/v1/$in_namespace/endpointslices/$1 service
    api GET "$path" >/dev/null && return
    [ $? = 4 ] && service=$(api GET "/api/v1/$in_namespace/services/$1") && [[ $service =~ \"uid\":\"[^\"]+\" ]] || return
    service=${JOB_SLICE//\"uid\":\"\"/${BASH_REMATCH[0]}}
    create "$path" "${service//@SERVICE@/$1}"
}

# An earlier Job could still apply earlier values. And "kubectl apply" wouldn't run it again after a return to them.
delete_earlier_jobs() {
    local jobs=/apis/batch/v1/$in_namespace/jobs label=app.kubernetes.io
    # The Role names only the newest Job, so one that is outdated itself ends here.
    api GET "$jobs/$KUMKI_SCOPE-keys-$JOB_CHECKSUM" >/dev/null || return
    api DELETE "$jobs?propagationPolicy=Background&labelSelector=$label/name=kumki,$label/instance=$KUMKI_SCOPE,$label/component=job,kumki.io/checksum!=$JOB_CHECKSUM" >/dev/null
}

[ "$JOB_BY_HELM" = true ] || await "the Jobs of earlier values are deleted" delete_earlier_jobs
if has_etcd; then
    for service in "$KUMKI_SCOPE"-{primary,standbys}; do await "the EndpointSlice $service exists" ensure_slice "$service"; done
fi
