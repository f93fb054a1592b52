# Writes the node's zone into a file for the member. It follows api.sh. Without a zone, the file is empty, and the member has no site.
node_zone() {
    local node
    node=$(api GET "/api/v1/nodes/$NODE_NAME") || return
    perl -0777 -MJSON::PP -ne 'print decode_json($_)->{metadata}{labels}{"topology.kubernetes.io/zone"} // ""' <<<"$node"
}

# A new ClusterRole may need a moment. A longer wait would keep the database down for the sake of a label.
zone=$POD_ZONE end=$((SECONDS + 30))
until [ -n "$zone" ] || zone=$(node_zone); do
    if [ "$SECONDS" -ge "$end" ]; then
        echo "WARNING: the node $NODE_NAME can't be read, so this member starts without a site; check the ClusterRole, and delete this pod" >&2
        break
    fi
    sleep 2
done
printf %s "$zone" >/etc/kumki-zone/zone
