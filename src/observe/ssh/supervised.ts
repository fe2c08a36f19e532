/** Wraps a shell line so that it survives the end of its ssh session, and can be terminated through that session. */

/**
 * The line runs in a process group of its own, with stderr joined to stdout, and its exit code travels through
 * descriptor 5. When the session is gone, the first `cat` fails and the second discards the output, so the command
 * never gets SIGPIPE. A line on stdin sends SIGTERM to the group, whereas the end of stdin sends nothing. The sender is
 * outside the group, because sudo does not forward a signal from its command's group.
 */
export const SUPERVISOR = [
  'exec 3<&0 4>&1;',
  // A background job would ignore SIGINT and SIGQUIT. Not every `env` can restore them.
  'reset="env --default-signal=INT,QUIT"; $reset true 2>/dev/null || reset=;',
  'code=$({ {',
  '$reset setsid sh -c "$1" </dev/null 2>&1 3<&- 4>&- 5>&- & pid=$!;',
  '{ read -r request && { kill -TERM -$pid || kill -TERM $pid; }; } <&3 >/dev/null 2>&1 4>&- 5>&- &',
  'wait $pid 2>/dev/null; echo $? >&5;',
  '} | { cat >&4 || cat >/dev/null; } 2>/dev/null; } 5>&1);',
  '[ -n "$code" ] || code=255; exit $code',
].join(' ');

export const TERMINATE_REQUEST = 'terminate\n';

export const supervisedArgv = (line: string): readonly string[] => ['sh', '-c', SUPERVISOR, 'sh', line];
