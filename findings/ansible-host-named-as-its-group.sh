#!/usr/bin/env bash
# One would guess: what stands behind a host in an inventory is a variable of that host alone.
# True: if a group has the same name, the group gets the variable. The ansible_host of "db" in [db] then leads the
# other members of the group to that machine, too. The only warning is that a group and a host have the same name.
# Seen with: ansible-core 2.20.3. Source: InventoryData.set_variable in lib/ansible/inventory/data.py, which looks the
# name up among the groups first.
set -euo pipefail
type micromamba >/dev/null || { echo 'micromamba is needed: https://mamba.readthedocs.io' >&2; exit 1; }

folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
micromamba create -q -y -p "$folder/env" -c conda-forge ansible-core=2.20.3 >install.log 2>&1 || { cat install.log >&2; exit 1; }
export PATH=$folder/bin:$folder/env/bin:$PATH HOME=$folder LC_ALL=C.UTF-8

# In place of ssh: it connects nowhere, and notes the argument before the command, which is the host.
mkdir bin
printf '#!/bin/sh\nwhile [ $# -gt 2 ]; do shift; done\necho "$1" >reached\n' >bin/ssh
chmod +x bin/ssh
# reached INVENTORY HOST: where Ansible connects
reached() { ansible "$2" -i "$1" -m raw -a true </dev/null >ansible.log 2>&1 && cat reached; }

echo "version              $(ansible --version </dev/null 2>&1 | sed -n 1p)"
printf "%s\n" "[databases]" "db ansible_host=192.0.2.1" replica >other-name
printf "%s\n" "[db]" "db ansible_host=192.0.2.1" replica >same-name
other=$(reached other-name replica)
echo "in [databases]       replica is reached at $other"
same=$(reached same-name replica)
echo "in [db]              replica is reached at $same"

[ "$other" = replica ] && [ "$same" = 192.0.2.1 ] || { echo 'changed: this is no longer so' >&2; exit 1; }
