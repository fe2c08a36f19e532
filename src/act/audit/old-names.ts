/** Translates the audit records that versions before 0.1.0 wrote. Pure. */

type Fields = Readonly<Record<string, unknown>>;

/** Maps old kinds of finding to the current ones. A maintenance record names such a kind in `cause`. */
const RENAMED_KINDS = new Map<unknown, string>(
  Object.entries({
    backend: 'backend-failed',
    'backend-servers': 'backend-servers-down',
    certificate: 'certificate-invalid',
    'certificate-ends': 'certificate-expiring',
    'connections-held': 'connection-hog',
    container: 'container-failed',
    cut: 'network-partition',
    disk: 'disk-unwritable',
    duplicate: 'duplicate-instance',
    filtered: 'port-filtered',
    'first-errors': 'early-request-errors',
    host: 'host-problem',
    inside: 'internal-fault',
    'late-step': 'boot-step-late',
    'left-behind': 'stopped-with-dependency',
    'nearly-full': 'disk-nearly-full',
    'next-start': 'next-start-at-risk',
    'no-name': 'dns-failure',
    'no-ssh': 'ssh-failed',
    'no-sshd': 'ssh-failed',
    'no-tasks': 'task-limit',
    'no-unit': 'unit-load-failed',
    'not-found': 'discovery-incomplete',
    'old-error': 'undated-log-error',
    'other-port': 'port-mismatch',
    path: 'checks-timing-out',
    'port-held': 'port-in-use',
    process: 'process-stuck',
    request: 'entry-point-failed',
    service: 'service-impaired',
    'shut-out': 'connections-rejected',
    split: 'split-brain',
    ssh: 'ssh-failed',
    step: 'boot-step-failed',
    'tasks-refused': 'task-limit',
    'this-end': 'local-fault',
    'unit-file': 'unit-problem',
    'unit-file-unusable': 'unit-problem',
    'failing-starts': 'unit-problem',
    'stray-process': 'unit-problem',
  }),
);

/** Fills in the fields that a record has under their old names. */
export const withCurrentNames = (fields: Fields): Fields => ({
  message: fields.words,
  customCommand: fields.own,
  propagatesTo: fields.takesAlong,
  previousRuns: fields.before,
  interrupted: fields.left,
  ...fields,
  cause: RENAMED_KINDS.get(fields.cause) ?? fields.cause,
});
