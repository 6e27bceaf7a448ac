#!/bin/bash
# Ends the Kubernetes that up.sh has started in a folder, and deletes that folder.
set -euo pipefail
cluster=${1:?name the folder of the cluster}
[[ -L $cluster/bin ]] || exit 0

# The number may belong to another process by now, so check where that process works.
pid=$(cat "$cluster/pid" 2>/dev/null || true)
if [[ -n $pid && /proc/$pid/cwd -ef $cluster ]]; then
  # This also ends the first process of the cluster, and with it all others.
  kill -KILL "$pid"
fi

# A control group can be removed only after its last process has ended.
if [[ -e $cluster/groups ]]; then
  while read -r _ group; do
    until [[ ! -d $group ]] || find "$group" -depth -type d -delete 2>/dev/null; do
      ((SECONDS < 60)) || { echo "$group still has processes" >&2 && exit 1; }
      sleep 0.2
    done
  done <"$cluster/groups"
fi
rm -rf --one-file-system "$cluster"
