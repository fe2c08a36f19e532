/**
 * Builds the script that looks up names as a node's programs do and asks each of its name servers for a sign of life,
 * and parses its output. All questions run at once, each with a time limit. No rights are needed. Pure.
 */

import { isIP } from 'node:net';
import { RESOLVED_STUB } from '../../model/name-resolution.ts';
import type { Lookup, NameServer } from '../../model/names.ts';
import { type Command, linesOf, marker } from '../collect/parts.ts';
import { scriptCommand } from '../collect/scripts.ts';
import { asOneLine } from '../files/awk-programs.ts';

/** The C library ignores any further lines of /etc/resolv.conf. */
const MAX_SERVERS = 3;

/**
 * Sends up to three queries for the address of `localhost` to the server `$0`, and succeeds at any answer. A server
 * needs no other one for that name. The first query does not even allow it to ask one, but some ignore such queries.
 */
const ASK_SERVER = String.raw`
  exec 3<>"/dev/udp/$0/53" || exit 1;
  for recurses in 0 1 1; do
    printf "pt\x0$recurses\x00\x00\x01\x00\x00\x00\x00\x00\x00\x09localhost\x00\x00\x01\x00\x01" >&3 || exit 1;
    read -r -n 1 -t "0.$((3 * $1))" -u 3 && exit 0;
  done;
  exit 1`;

const NAMES_IN_HOSTS_FILE = `{ sub(/#.*/, "");
  for (i = 2; i <= NF; i++) if (index(names, " " tolower($i) " ")) print "listed", tolower($i) }`;

/** Takes the time limit in seconds, and the names. systemd starts the unit that allows logins at the end of a boot. */
export const NAMES_SCRIPT = asOneLine(`
  export LC_ALL=C; case $1 in [1-3]) seconds=$1; shift ;; *) exit 2 ;; esac;
  for name in "$@"; do
    case $name in -*) ;; *) { timeout -s KILL "$seconds" getent ahosts "$name" >/dev/null; echo "name $name $?"; } & ;; esac;
  done;
  ask() {
    count=0;
    [ -r "$2" ] && while read -r key address rest || [ -n "$key" ]; do
      [ "$key" = nameserver ] && [ $((count += 1)) -le ${MAX_SERVERS} ] || continue;
      [ "$address" = ${RESOLVED_STUB} ] && stub=1;
      case $address in
        *[!0-9a-fA-F:.]*) echo "$1 \${address%%%*} unknown" ;;
        *[:.]*) { bash -c '${ASK_SERVER}' "$address" "$seconds" 2>/dev/null; echo "$1 $address $?"; } & ;;
      esac;
    done <"$2";
  };
  sources=dns; stub=;
  [ -r /etc/nsswitch.conf ] && while read -r key rest; do [ "$key" = hosts: ] && sources=\${rest%%#*}; done </etc/nsswitch.conf;
  case $sources in *dns* | *resolve*) ask server /etc/resolv.conf ;; esac;
  [ -n "$stub" ] && ask upstream /run/systemd/resolve/resolv.conf;
  [ -r /etc/hosts ] && awk -v names=" $* " '${NAMES_IN_HOSTS_FILE}' /etc/hosts;
  stat -c "changed %n %Y" /etc/resolv.conf /run/systemd/units/invocation:systemd-user-sessions.service 2>/dev/null;
  wait; echo ${marker('end')}`);

/** `seconds` is from 1 to 3. */
export const namesCommand = (names: readonly string[], seconds: number): Command =>
  scriptCommand(NAMES_SCRIPT, [String(seconds), ...names]);

/** What the script has found. A name is left out if getent could not run. */
export type NamesReading = {
  readonly lookups: readonly Pick<Lookup, 'name' | 'outcome' | 'isInHostsFile'>[];
  readonly servers: readonly NameServer[];
  readonly isReconfigured: boolean;
};

/** By the exit code of getent, or that of timeout. */
const LOOKUP_OUTCOMES: ReadonlyMap<string, Lookup['outcome']> = new Map([
  ['0', 'found'],
  ['2', 'missing'],
  ['124', 'slow'],
  ['137', 'slow'],
]);

/** A DHCP client or cloud-init may write the file this long after logins were allowed, s. */
const END_OF_BOOT_S = 20;

/** Parses the output of `namesCommand`; undefined if it is not complete. */
export const parseNames = (stdout: string, names: readonly string[]): NamesReading | undefined => {
  const lines = linesOf(stdout);
  if (!lines.includes(marker('end'))) return undefined;
  const rows = lines.map((line) => line.split(' ', 3));
  const valuesOf = (kind: string): ReadonlyMap<string, string> =>
    new Map(rows.flatMap(([first, key = '', value = '']) => (first === kind ? [[key, value]] : [])));
  const serversOf = (kind: 'server' | 'upstream'): readonly NameServer[] =>
    [...valuesOf(kind)]
      .filter(([address]) => isIP(address) !== 0)
      .slice(0, MAX_SERVERS)
      .toSorted(([a], [b]) => a.localeCompare(b))
      .map(([address, code]) => ({
        address,
        ...((code === '0' || code === '1') && { answers: code === '0' }),
        ...(kind === 'upstream' && { isUpstream: true }),
      }));
  const [exitCodes, listed] = [valuesOf('name'), valuesOf('listed')];
  const [changedS, bootedS] = [...valuesOf('changed').values()];
  return {
    lookups: names.flatMap((name) => {
      const outcome = LOOKUP_OUTCOMES.get(exitCodes.get(name) ?? '');
      return outcome ? { name, outcome, ...(listed.has(name) && { isInHostsFile: true as const }) } : [];
    }),
    servers: [...serversOf('server'), ...serversOf('upstream')],
    isReconfigured: Number(changedS) > Number(bootedS) + END_OF_BOOT_S,
  };
};
