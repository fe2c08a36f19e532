/** The settings that plasmatop.yaml once had. A file that still has one is refused with what to do instead. */
import type { Problem } from '../model/problem.ts';

const IN_TOPOLOGY = 'set slow, fall or host at the check in the topology file';
const ONE_PASS = 'one pass ends a failure';
const ROTATION =
  'the file is rotated at 10 MiB, and 10 old files are kept; to keep more, use logrotate or audit.syslog';

/** What holds now, by the path of the setting. `NAME` stands for the name of a service. */
const REMOVED: ReadonlyMap<string, string> = new Map([
  ['poll.fall', IN_TOPOLOGY],
  ['actions', 'the console restarts one target at a time; the command line has --batch'],
  ['audit.keep', ROTATION],
  ['audit.maxSize', ROTATION],
  ['groups', 'give each node its tags: { name: node01, tags: [storage] }'],
  ['notify.bell', 'notify.terminal: true also rings the bell'],
  ['poll.rise', ONE_PASS],
  ['record', 'write recordHours: 24, or 0 to record nothing'],
  ['services.NAME.checks', IN_TOPOLOGY],
  ['services.NAME.fall', IN_TOPOLOGY],
  ['services.NAME.host', IN_TOPOLOGY],
  ['services.NAME.rise', ONE_PASS],
  ['ssh.connectTimeout', 'write it in seconds among ssh.options: [ConnectTimeout=30]'],
  ['ssh.maxChannels', 'at most 4 commands run at a time over one connection'],
  ['tls.warnDays', 'the warning comes 14 days before a certificate expires'],
  ['ui', 'write theme: at the top level; for the rest, use --ascii, --no-color or --screen-reader'],
]);

/** Rewords the problem if it is about a removed setting; any other is returned as it is. */
export const explainRemoved = (problem: Problem): Problem => {
  const remedy = REMOVED.get(problem.path.replace(/^services\..+\./u, 'services.NAME.'));
  return remedy === undefined ? problem : { ...problem, message: 'this setting was removed', remedy };
};
