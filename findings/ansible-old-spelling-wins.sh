#!/usr/bin/env bash
# One would guess: the ansible_host of a host beats the ansible_ssh_host of its group, as hosts beat groups and the
# second is only the older spelling of the first.
# True: they are two variables, each with its own precedence, and the ssh connection prefers the older one wherever it
# was set. So it is with ansible_ssh_user and ansible_ssh_port.
# Seen with: ansible-core 2.20.3. Source: `ansible-doc -t connection ssh` lists both for the option "host", and of such
# a list the last one that is set counts.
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
for name in ansible_host ansible_ssh_host; do
  printf "%s\n" "web ansible_host=192.0.2.1" "[all:vars]" "$name=192.0.2.99" >"$name"
done
new=$(reached ansible_host web)
echo "all: ansible_host      web is reached at $new"
old=$(reached ansible_ssh_host web)
echo "all: ansible_ssh_host  web is reached at $old"

[ "$new" = 192.0.2.1 ] && [ "$old" = 192.0.2.99 ] || { echo 'changed: this is no longer so' >&2; exit 1; }
