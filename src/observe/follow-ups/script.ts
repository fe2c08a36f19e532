/**
 * Asks a node about paths, accounts, sockets, unit files and disks. One fixed script answers all questions, at the
 * lowest priority and within the time limit of scripts. It needs no rights. Of a file's content, it prints only the
 * name of a missing interpreter.
 */

import { type Lines, marker, splitAtMarkers } from '../collect/parts.ts';
import { isScriptArgument, SCRIPT_TIMEOUT_MS, scriptCommand } from '../collect/scripts.ts';
import type { NodeShell } from '../collect/shell.ts';
import { asOneLine } from '../files/awk-programs.ts';

export const QUADLET_FOLDER = '/etc/containers/systemd';
const QUADLET_GENERATOR = '/usr/lib/systemd/system-generators/podman-system-generator';

/** The lines of a shell script that start a program in the background. */
const BACKGROUND =
  '^[^#]*([^&>]& *($|[^&>0-9-])|nohup |screen .*-d|tmux new|--daemon|--detach| up -d| run -d)';

/** Sums the lines `KIB PATH`. The search ends with a line that holds only its exit code. */
const SUM_FILES = `
  NF == 1 { print "exit", $1; next }
  { path = substr($0, length($1) + 2); folder = path; sub(/\\/[^\\/]*$/, "", folder); total += $1;
    kib[folder] += $1; files[folder]++;
    if ($1 + 0 > most) { most = $1 + 0; file = path }
    if (kib[folder] > kib[largest]) largest = folder;
    if (files[folder] > files[fullest]) fullest = folder }
  END { printf "total %.0f\\nfile %.0f 1 %s\\n", total, most, file;
    printf "largest %.0f %d %s\\n", kib[largest], files[largest], largest;
    printf "fullest %.0f %d %s\\n", kib[fullest], files[fullest], fullest }`;

/** Takes pairs of a kind of question and its subject. */
export const FOLLOW_UP_SCRIPT = asOneLine(`
  renice -n 19 -p $$ >/dev/null 2>&1; ionice -c 3 -p $$ 2>/dev/null; export LC_ALL=C; exec 2>&1;
  while [ $# -ge 2 ]; do
    echo ${marker('answer')};
    case $1 in
      path) at=; last=/;
        for part in $(echo "$2" | tr / " "); do
          at=$at/$part; stat -L -c "part %a %u %g %U %Z %F" -- "$at" || break; last=$at;
        done;
        echo "now $(date +%s)"; echo "mount $(findmnt -n -r -o TARGET,OPTIONS -T "$last" | tail -n 1)" ;;
      program) [ -f "$2" ] && [ -r "$2" ] && case $(head -c 4 -- "$2" | tr -d "\\000") in
          ?ELF) echo binary ;;
          *) name=$(head -c 200 -- "$2" | sed -n "1s/^#![[:blank:]]*\\([^[:blank:]]*\\).*/\\1/p");
            if [ -z "$name" ]; then echo text; else echo script; [ -e "$name" ] || printf "lacks <%s>\\n" "$name"; fi;
            head -c 65536 -- "$2" | grep -Eq '${BACKGROUND}' && echo background ;;
        esac ;;
      user) id -u -- "$2" && id -G -- "$2" ;;
      group) getent group -- "$2" >/dev/null; [ $? -eq 2 ] && echo missing; getent group -- "$2" | cut -d : -f 3 ;;
      sockets) ss -n -l -t -u -e ;;
      processes) ps -e -o pid,uid,unit:200,comm ;;
      addresses) ip -o addr show ;;
      verify) case $2 in */* | *:*) ;; *) cd / && timeout 6 systemd-analyze verify --man=no -- "$2" 2>&1 | head -n 200 ;; esac ;;
      server) case $2 in [0-9]* | *.sock) cd /etc/systemd/system && grep -lswF -- "$2" *.service | head -n 5 |
        while read -r file; do
          grep -v -e "^[#;]" -e Sec= -- "$file" | grep -qwF -- "$2" &&
            systemctl show -p Id,Type,ActiveState,UnitFileState -- "$file" && echo;
        done ;; esac ;;
      quadlet) [ -f "${QUADLET_FOLDER}/$2" ] &&
        timeout 4 ${QUADLET_GENERATOR} -dryrun -no-kmsg-log 2>&1 >/dev/null | grep -F -- "$2" | head -n 20 ;;
      disk) case $2 in /*) { timeout 6 find "$2" -xdev -type f -printf "%k %p\\n" 2>/dev/null; printf "\\n%s\\n" $?; } |
        awk '${SUM_FILES}' ;; esac ;;
    esac;
    shift 2;
  done;
  echo ${marker('end')}`);

type Kind =
  | 'path'
  | 'program'
  | 'user'
  | 'group'
  | 'sockets'
  | 'processes'
  | 'addresses'
  | 'server'
  | 'verify'
  | 'quadlet'
  | 'disk';

/** The subject of a question about the whole node is `all`. */
export type Question = readonly [kind: Kind, subject: string];

/** Returns the unsanitised lines that answer a question; undefined if it was not asked, or not answered in time. */
export type Answers = (...question: Question) => Lines | undefined;

/** Asks the questions in their order. A subject with unusual characters, such as a space, is left out. Never rejects. */
export const ask = async (shell: NodeShell, questions: readonly Question[]): Promise<Answers> => {
  const byKey = new Map(
    questions.filter(([, subject]) => isScriptArgument(subject)).map((one) => [one.join(' '), one]),
  );
  if (byKey.size === 0) return () => undefined;
  const command = scriptCommand(FOLLOW_UP_SCRIPT, [...byKey.values()].flat());
  const stdout = await shell.stdout(command, { timeoutMs: SCRIPT_TIMEOUT_MS });
  // An answer is complete only if a marker follows it.
  const sections = splitAtMarkers(stdout, ['answer', 'end']).slice(1, -1);
  // A further marker can come only from a name on the node, and would shift the answers.
  if (sections.length > byKey.size) return () => undefined;
  const answers = new Map([...byKey.keys()].map((key, index) => [key, sections[index]?.lines]));
  return (...question) => answers.get(question.join(' '));
};
