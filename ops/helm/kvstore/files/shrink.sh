# Retires the nodes whose pods an upgrade is about to delete. If it fails, Helm changes no object. It can be repeated.
# The arguments are --at, an address, and kv's other options.
# The OLD_ variables describe the running release, and are unset if there is none.
set -eu
: "${OLD_NODES:=$NEW_NODES}" "${OLD_GROUPS:=$NEW_GROUPS}" "${OLD_LAYOUT:=$NEW_LAYOUT}"

refuse() {
  echo "$1 (docs/operations/kubernetes.md)" >&2
  exit 1
}

[ "$OLD_LAYOUT" = "$NEW_LAYOUT" ] || refuse "the layout cannot change; set layout=$OLD_LAYOUT"
# Other upgrades ask no node, so that they can repair a cluster that is down.
[ "$NEW_NODES" -lt "$OLD_NODES" ] || [ "$NEW_GROUPS" -lt "$OLD_GROUPS" ] || exit 0
[ "$NEW_LAYOUT" = named ] || refuse "with layout=spares, retire the last pods by hand, and upgrade with --no-hooks"

# A loading node's lists may be incomplete. It refuses this command.
(address=$2 && shift 2 && /app/kv "$@" "$address" DBSIZE)

# After a failed attempt to grow, the cluster does not know all groups and nodes.
shards=$(/app/kv shards "$@")
drains=
for group in $(seq $((NEW_GROUPS + 1)) "$OLD_GROUPS"); do
  if echo "$shards" | grep -q "^g$group "; then drains="$drains --drain g$group"; fi
done
[ -z "$drains" ] || /app/kv rebalance $drains --yes "$@"

replicas=$(/app/kv replicas "$@")
for group in $(seq "$NEW_GROUPS"); do
  prefix=$RELEASE
  [ "$group" = 1 ] || prefix=$RELEASE-g$group
  for ordinal in $(seq $((OLD_NODES - 1)) -1 "$NEW_NODES"); do
    if echo "$replicas" | grep -Eq "(^| )$prefix-$ordinal "; then
      /app/kv cluster remove "$prefix-$ordinal" --yes "$@"
    fi
  done
done
