/** The parts that all scripts share which read from Docker. */

import { DOCKER_ARGV, DOCKER_SOCKET, DOCKER_UNITS } from '../../model/containers.ts';
import { asOneLine } from '../files/awk-programs.ts';
import { runningTest } from '../systemd/socket-units.ts';

export const DOCKER_RUNS = runningTest(DOCKER_UNITS);

export const MAY_USE_DOCKER = `[ -w ${DOCKER_SOCKET} ]`;

/** A daemon that hangs must not hold up the node's other readings. */
const CLIENT = `timeout -s KILL 4 ${DOCKER_ARGV.join(' ')}`;

/**
 * Runs the client by the rule for socket units. The client takes about 0.1 s to start, and a stop in that time would be
 * undone. Its last step before it connects is to read its configuration, so that file is a named pipe, which holds the
 * client until systemd has answered. The pipe is in memory, and is removed as soon as it is open.
 */
const GUARDED_CLIENT = asOneLine(`
  folder=$(mktemp -d "\${XDG_RUNTIME_DIR:-/dev/shm}/docker-client.XXXXXX" 2>/dev/null) &&
    mkfifo "$folder/config.json" 2>/dev/null ||
    { rmdir "$folder" 2>/dev/null; ${DOCKER_RUNS} && exec ${CLIENT} "$@"; exit 75; };
  DOCKER_CONFIG=$folder ${CLIENT} "$@" & client=$!;
  (exec 2>&- >"$folder/config.json"; rm -r "$folder"; ${DOCKER_RUNS} && echo {} || { kill $client; exec sleep 5; }) & test=$!;
  wait $client 2>/dev/null; code=$?;
  kill $test 2>/dev/null; [ ! -e "$folder" ] || rm -r "$folder"; exit $code`);

/** The start of a command of Docker's client. The command fails with a code above 1 if Docker does not run. */
export const DOCKER = `sh -c '${GUARDED_CLIENT}' sh`;
