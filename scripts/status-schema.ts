/** The shape of `plasmatop status --json`, version 1, as a schema that documents and tests it. */

import { z } from 'zod';
import { CLUE_GRADES } from '../src/diagnose/clues/clues.ts';
import { DETECTORS } from '../src/diagnose/detectors/list.ts';
import { VERBS } from '../src/model/actions/verbs.ts';
import { CAUSAL_BASES } from '../src/model/finding.ts';

const verdict = z.enum(['ok', 'degraded', 'starting', 'late', 'down', 'blocked', 'unknown']);
const ms = z
  .number()
  .describe(
    'The time is in milliseconds since the Unix epoch, by the clock of the host that runs plasmatop.',
  );
const service = z.string().describe('This is the name of a service in the topology, such as chainfire.');
const node = z.string().describe('This is the name of a node in the inventory, such as node02.');
const instance = z
  .string()
  .describe('An instance is one service on one node. The format is service@node, such as chainfire@node02.');
const unit = z.string().describe('This is the full name of a systemd unit, such as chainfire.service.');
const blocker = z.strictObject({ service, node: node.optional() });

const headline = z.strictObject({
  verdict,
  here: z
    .string()
    .optional()
    .describe(
      'This text describes a problem on the host that runs plasmatop. The problem affects everything that is reported about the nodes.',
    ),
  sentence: z.string(),
  users: z.string().optional().describe('This text describes the impact on users.'),
  depth: z
    .string()
    .optional()
    .describe(
      'This text says how many services have no health check and are checked only by an open port or by their systemd state.',
    ),
  cause: z.string().optional(),
  causeLabel: z
    .enum(['cause', 'symptom', 'suspect', 'also'])
    .optional()
    .describe('How the line in `cause` relates to the sentence. Absent if that line is only a note.'),
  isUnexplained: z
    .literal(true)
    .optional()
    .describe('This field is present if plasmatop found only symptoms and no cause.'),
  remedy: z
    .string()
    .optional()
    .describe(
      'This text says what to do when plasmatop cannot read the state of the services, and so cannot suggest a next step.',
    ),
});

const capability = z.strictObject({
  id: z.string(),
  title: z.string(),
  state: z.enum(['works', 'at-risk', 'degraded', 'starting', 'lost', 'unknown']),
  because: z.array(service),
  causes: z.array(
    z.strictObject({
      service,
      message: z.string(),
      risk: z
        .union([
          z.strictObject({ kind: z.enum(['quorum', 'split']) }),
          z.strictObject({ kind: z.literal('last'), node }),
        ])
        .optional(),
    }),
  ),
  mitigation: z
    .string()
    .optional()
    .describe('This text describes the fallback that is in effect, such as a cache.'),
});

const path = z
  .strictObject({
    state: z.enum(['passes', 'slow', 'uncertain', 'dead', 'unwatched']),
    sentence: z.string(),
    diesAt: service.optional(),
    behind: z.array(service),
    meanwhile: z.array(z.strictObject({ service, text: z.string() })),
    hops: z.array(
      z.strictObject({
        from: z.string(),
        to: z.string(),
        kind: z.enum(['forward', 'call']),
        label: z.string(),
        state: z.enum(['passes', 'slow', 'uncertain', 'dead', 'unwatched']),
        why: z.string(),
        reached: z.boolean(),
      }),
    ),
  })
  .describe(
    'This object shows how far a typical request gets along the data flow that the topology describes.',
  );

const cause = z.strictObject({
  id: z.string(),
  kind: z.enum(DETECTORS.map(({ kind }) => kind)),
  verdict: z.enum(['down', 'degraded', 'late', 'starting', 'unknown']),
  summary: z.string().describe('The summary describes the problem in one sentence.'),
  subjects: z
    .array(z.string())
    .describe(
      'The problem concerns these instances (service@node), nodes, first-boot steps (step@node) or services.',
    ),
  nodes: z.array(node),
  services: z.array(service),
  where: z.string(),
  why: z.string(),
  grade: z.enum(['seen', 'inferred']),
  chain: z
    .array(
      z.strictObject({
        subject: z.string().describe('The users, a service, an instance, a boot step or a node.'),
        evidence: z.string().describe('What was observed there.'),
        basis: z.enum(CAUSAL_BASES).optional().describe('Why the next step explains this one.'),
      }),
    )
    .describe(
      'The steps from what users get, through each service, to this cause. Empty if it explains nothing else.',
    ),
  causedBy: z.array(z.string()).describe('For a symptom: the ids of its causes.'),
  suspects: z
    .array(z.string())
    .optional()
    .describe('The ids of related causes that are not shown to explain it.'),
  clues: z
    .array(
      z.strictObject({
        label: z.enum(Object.keys(CLUE_GRADES)),
        grade: z.enum(['seen', 'inferred', 'guessed']),
        text: z.string(),
      }),
    )
    .describe(
      'Clues are related observations, such as new errors in the logs, recent changes, and differences between failing and healthy nodes. A clue does not prove the cause.',
    ),
  log: z
    .string()
    .optional()
    .describe(
      'This is the most relevant recent error in the logs of the affected units. The field is absent if there is none, or if the units logged different errors.',
    ),
  obstacle: z
    .string()
    .optional()
    .describe(
      'This text explains the error in `log` if plasmatop recognises it, for example that another process uses the port.',
    ),
  sinceMs: ms,
  isOlder: z
    .literal(true)
    .optional()
    .describe(
      'This field is present if the problem began before plasmatop started. In that case, `sinceMs` comes from systemd or from the certificate.',
    ),
  inMaintenance: z
    .literal(true)
    .optional()
    .describe('This field is present if everything that the problem concerns is in maintenance.'),
  recurrence: z
    .strictObject({ count: z.number(), firstMs: ms.optional(), lastMs: ms })
    .optional()
    .describe(
      'A recurring problem has had `count` episodes, of which the first began at `firstMs` and the latest at `lastMs`. Between episodes, the `kind` of the problem is `recurring`.',
    ),
  changed: z
    .strictObject({ fromMs: ms, toMs: ms })
    .describe('The state changed between the last good poll (`fromMs`) and the first bad poll (`toMs`).'),
  shared: z.strictObject({ tag: z.string(), all: z.boolean(), withinMs: z.number() }).optional(),
  after: service
    .optional()
    .describe(
      'This dependency was unavailable and is available again. The affected services are still recovering from its outage.',
    ),
  explains: z.array(instance),
});

const quorum = z.strictObject({
  service,
  members: z
    .array(node)
    .describe('These nodes are voting members as far as plasmatop knows, whether or not they are up.'),
  voteless: z.array(node).optional().describe('These nodes report that they are not voting members.'),
  expected: z
    .number()
    .describe(
      'This is the number of voting members. The number exceeds the length of `members` if the members report a larger group.',
    ),
  needed: z.number(),
  votes: z.number(),
  status: z.enum(['held', 'lost', 'forming', 'unknown']),
  everHeld: z.boolean().optional(),
  leader: node.optional(),
  faults: z.array(
    z.union([
      z.strictObject({ kind: z.literal('no-leader') }),
      z.strictObject({ kind: z.literal('two-leaders'), nodes: z.array(node) }),
      z.strictObject({ kind: z.literal('size-disagreement'), sizes: z.record(z.string(), z.number()) }),
      z.strictObject({ kind: z.literal('beyond-inventory'), size: z.number(), watched: z.number() }),
      z.strictObject({ kind: z.literal('leader-elsewhere') }),
    ]),
  ),
});

const serviceState = z.strictObject({
  name: service,
  verdict,
  reason: z.string(),
  blockedBy: blocker.optional(),
  partlyBlockedBy: blocker
    .optional()
    .describe('This dependency blocks some instances of the service, while the other instances still work.'),
  excludes: service
    .optional()
    .describe('This direct or indirect dependency of the service is completely unavailable.'),
  recovers: z
    .strictObject({ after: service, sinceMs: ms.optional() })
    .optional()
    .describe(
      'The dependency `after` was unavailable and has been available again since `sinceMs`. This service may need more time to recover.',
    ),
  instances: z.array(instance),
  sinceMs: ms,
  quorum: quorum.optional(),
});

const unitEnd = z.strictObject({
  result: z.string(),
  exitCode: z.number().optional(),
  exitHow: z.number().optional(),
  type: z.string().optional(),
});

const unitFacts = z
  .strictObject({
    unit,
    load: z.string(),
    active: z.string(),
    sub: z.string(),
    result: z.string(),
    type: z.string().optional(),
    unitFile: z.string().optional(),
    restarts: z.number().optional(),
    exitCode: z.number().optional(),
    exitHow: z
      .number()
      .optional()
      .describe(
        'This code says how the main process ended: 1 means that it exited, 2 that it was killed, and 3 that it dumped core.',
      ),
    mainPid: z.number().optional(),
    statusText: z.string().optional(),
    invocation: z.string().optional(),
    needsReload: z.boolean().optional(),
    job: z.number().optional(),
    inactiveExitMs: z.number().optional(),
    activeEnterMs: z.number().optional(),
    activeExitMs: z.number().optional(),
    inactiveEnterMs: z.number().optional(),
    stateChangeMs: z.number().optional(),
    timeoutStartMs: z.number().optional(),
    restartMs: z
      .number()
      .optional()
      .describe(
        'systemd waits this many milliseconds before it restarts the unit automatically (RestartSec=).',
      ),
    nextRestartMs: z
      .number()
      .optional()
      .describe(
        'systemd waits this many milliseconds before the next automatic restart, which can be longer than `restartMs`. The field requires systemd 254 or later.',
      ),
    condition: z
      .boolean()
      .optional()
      .describe(
        'The value is true if every Condition…= setting was met at the last start. The value is false for a unit that was never started.',
      ),
    conditionMs: z
      .number()
      .optional()
      .describe(
        "systemd last checked the start conditions at this time, in milliseconds on the node's monotonic clock. The field is absent if the unit was never started.",
      ),
    assertion: z
      .boolean()
      .optional()
      .describe(
        'The value is true if every Assert…= setting was met at the last start. The value is false for a unit that was never started.',
      ),
    triggers: z
      .array(
        z.strictObject({
          unit,
          active: z.string().optional(),
          lastMs: z
            .number()
            .optional()
            .describe("The timer last elapsed at this time, in milliseconds on the node's monotonic clock."),
          nextMs: z
            .number()
            .optional()
            .describe(
              "The timer next elapses at this time, in milliseconds on the node's monotonic clock. Calendar timers use `nextDate`.",
            ),
          nextDate: z
            .string()
            .optional()
            .describe(
              'A calendar timer next elapses at this date and time, as formatted by the node. An example is Thu 2026-12-24 06:00:00 CET.',
            ),
        }),
      )
      .optional()
      .describe('These timer, socket and path units start the unit (TriggeredBy=).'),
    failedRun: unitEnd
      .optional()
      .describe(
        'This object describes how the previous run of a triggered one-shot unit failed. The field is present only while the next run is in progress.',
      ),
    crashes: z
      .strictObject({
        count: z.number(),
        firstMs: z.number().optional(),
        gapMs: z.number().optional(),
        isPaused: z.literal(true).optional(),
        lastMs: z.number(),
        restarts: z.number(),
        end: unitEnd.optional(),
      })
      .optional()
      .describe(
        "This field is present while the unit crashes and restarts repeatedly, until it has stayed up for a while. Times are in milliseconds on the node's monotonic clock, and `gapMs` is the number of milliseconds between the last two crashes.",
      ),
  })
  .describe(
    "This object holds the state of the unit, mostly as systemctl show reports it. Times are in milliseconds on the node's monotonic clock, and durations are in milliseconds.",
  );

const instanceState = z.strictObject({
  id: instance,
  service,
  node,
  verdict,
  label: z.string(),
  reason: z.string(),
  blockedBy: blocker.optional(),
  left: z.strictObject({ after: unit }).optional(),
  unmet: unit.optional(),
  split: z
    .enum(['two-leaders', 'sizes'])
    .optional()
    .describe(
      'This field is present if the instance is degraded only because the members of its group disagree. Either several members claim to be the leader (`two-leaders`), or they report different group sizes (`sizes`).',
    ),
  because: z
    .string()
    .optional()
    .describe('This is the `id` of the cause that includes this instance or explains its failure.'),
  sinceMs: ms,
  downSinceMs: ms.optional(),
  ageMs: z.number().optional(),
  stale: z.boolean(),
  latencyMs: z.number().optional(),
  raft: z.enum(['leader', 'follower', 'candidate', 'learner', 'removed']).optional(),
  voteless: z
    .literal(true)
    .optional()
    .describe(
      'This field is present if the instance reported in its last response that it is not a voting member of its group.',
    ),
  raftSinceMs: ms.optional(),
  clusterSize: z.number().optional(),
  checks: z.array(
    z.strictObject({
      id: z.string(),
      name: z.string(),
      verdict: z.enum(['ok', 'degraded', 'failing', 'unknown']),
      reason: z.string(),
    }),
  ),
  unit: unitFacts.optional(),
  provenMs: z.number().optional(),
  certificateNotAfterMs: ms.optional(),
  insecure: z
    .boolean()
    .describe('The value is true if a check of this instance ran without verifying the TLS certificate.'),
});

const sshFailure = z.strictObject({
  kind: z.string(),
  detail: z.string(),
  remedy: z.string(),
  atJump: z
    .literal(true)
    .optional()
    .describe('This field is present if the failure is at the jump host, and not at the node.'),
  isHostUp: z
    .literal(true)
    .optional()
    .describe(
      'This field is present if ssh gets no response but the node refuses a connection to another port, which shows that the node is up.',
    ),
  mayAwaitSignOn: z
    .literal(true)
    .optional()
    .describe(
      'This field is present if the ProxyCommand timed out before the node answered, so that it may have waited for a sign-on.',
    ),
  isGoingDown: z
    .literal(true)
    .optional()
    .describe('This field is present if the node refuses logins because it is about to shut down.'),
});

const goneMs = ms
  .optional()
  .describe(
    'The last ssh connection ended at this time, in milliseconds since the Unix epoch. The field is absent if there was no earlier connection.',
  );

const kib = z.number().describe('The size is in KiB (1024 bytes).');
const percent = z
  .number()
  .describe(
    'This is the percentage of the last 10 seconds in which at least one process had to wait for the resource (pressure stall information).',
  );

const hostFacts = z
  .strictObject({
    atMs: ms,
    fileSystems: z.array(
      z.strictObject({
        mounts: z
          .array(z.string())
          .describe(
            'These are the mount points of the file system. The original mount point comes first, followed by any bind mounts.',
          ),
        sizeKib: kib,
        freeKib: kib,
        freeInodes: z.number().optional(),
        isReadOnly: z.literal(true).optional(),
        isChosen: z
          .literal(true)
          .optional()
          .describe('This field is present if the file system was mounted read-only on purpose.'),
      }),
    ),
    remoteMounts: z
      .array(z.string())
      .optional()
      .describe('These are the mount points of network file systems.'),
    hangingPaths: z
      .array(z.string())
      .optional()
      .describe(
        'This field is present if df hangs. The list contains the mount points and data directories that were found not to respond.',
      ),
    linkedFolders: z
      .array(z.strictObject({ folder: z.string(), mount: z.string() }))
      .optional()
      .describe(
        'These data directories are on a different mount than their path suggests, because of a symbolic link.',
      ),
    memoryKib: z.strictObject({ total: kib, available: kib }).optional(),
    swapKib: z.strictObject({ total: kib, free: kib }).optional(),
    load: z.number().optional().describe('This is the load average over the last minute.'),
    pressure: z.strictObject({ cpu: percent, memory: percent, io: percent }).partial().optional(),
    oomKills: z
      .number()
      .optional()
      .describe(
        'This is the number of processes that the out-of-memory killer has killed since boot. A container reports the number for its whole host.',
      ),
    clockMs: z
      .number()
      .optional()
      .describe(
        "The node's clock is at least this many milliseconds ahead of the host that runs plasmatop, or behind it if the value is negative. The value is 0 if network delay could explain the difference.",
      ),
    softReboots: z.number().optional(),
    changedUnits: z
      .array(unit)
      .optional()
      .describe('The unit files or drop-ins of these units changed after systemd last loaded them.'),
    shutdown: z.strictObject({ isReboot: z.boolean(), atMs: z.number() }).optional(),
    failedUnits: z.array(unit).optional(),
  })
  .describe(
    'This object describes the disks, memory and load of the node. Values that the node does not report are omitted.',
  );

const nodeState = z.strictObject({
  name: node,
  verdict,
  reachable: z.boolean(),
  reason: z.string(),
  sinceMs: ms,
  overdue: z
    .strictObject({ checks: z.number(), instances: z.array(instance) })
    .optional()
    .describe(
      'This field is present if the node is reachable over ssh but all of its checks time out, although systemd reports the listed instances as active. `checks` is the number of those checks.',
    ),
  connection: z
    .union([
      z.strictObject({ state: z.literal('none') }),
      z.strictObject({ state: z.literal('connecting'), sinceMs: ms, after: sshFailure.optional(), goneMs }),
      z.strictObject({ state: z.literal('up'), sinceMs: ms, goneMs }),
      z.strictObject({ state: z.literal('failed'), sinceMs: ms, failure: sshFailure, goneMs }),
    ])
    .describe('This object describes the state of the ssh connection to the node.'),
  hostFaults: z
    .array(
      z.discriminatedUnion('kind', [
        z.strictObject({
          kind: z.enum(['full', 'no-inodes', 'read-only', 'filling']),
          mount: z.string().describe('This is the mount point of the file system.'),
          services: z.array(service).describe('These services store data on the file system.'),
          ms: z
            .number()
            .optional()
            .describe(
              'The file system will be full in this many milliseconds at the current rate. The field is present only if `kind` is `filling`.',
            ),
        }),
        z.strictObject({
          kind: z.literal('clock'),
          ms: z
            .number()
            .describe(
              "The node's clock is this many milliseconds ahead of the other clocks. The value is negative if the clock is behind.",
            ),
        }),
        z.strictObject({
          kind: z.literal('slow-link'),
          ms: z.number().describe('A network round trip to the node takes at least this many milliseconds.'),
        }),
        z
          .strictObject({ kind: z.literal('memory') })
          .describe('The node has so little free memory that its processes stall.'),
        z.strictObject({
          kind: z.literal('shutdown'),
          isReboot: z.boolean(),
          atMs: z
            .number()
            .describe(
              "The shutdown is scheduled for this time, in milliseconds since the Unix epoch by the node's clock.",
            ),
        }),
        z.strictObject({
          kind: z.literal('hanging'),
          path: z
            .string()
            .optional()
            .describe(
              'df hangs on this mount point or directory. The field is absent if the path is not known.',
            ),
        }),
      ]),
    )
    .describe(
      'These are faults of the host itself, such as a full disk, low memory, a wrong clock, a slow network link or a scheduled shutdown.',
    ),
  blindSpots: z
    .array(z.strictObject({ subject: z.string(), why: z.string(), remedy: z.string() }))
    .optional()
    .describe(
      'This list names the information that plasmatop could not read on the node. A fault in these areas may go undetected.',
    ),
  failedUnits: z
    .array(unit)
    .optional()
    .describe(
      'These units have failed and do not belong to a failing service. The field is absent if there are none, and the list is empty until the node has reported their names.',
    ),
  steps: z
    .array(
      z.strictObject({
        name: z.string(),
        unit,
        service: service.optional(),
        state: z.enum(['failed', 'late', 'left-behind', 'held']),
        reason: z.string(),
        by: unit.optional(),
        sinceMs: ms,
      }),
    )
    .describe('These first-boot steps should have completed on the node, but have not.'),
  host: hostFacts.optional(),
  via: z
    .enum(['direct', 'ssh'])
    .optional()
    .describe(
      'The health checks of the node connect either from the host that runs plasmatop (`direct`) or from the node itself over ssh (`ssh`).',
    ),
});

const target = z.union([
  z.strictObject({ kind: z.literal('instance'), service, node }),
  z.strictObject({ kind: z.literal('step'), step: z.string(), node }),
  z.strictObject({ kind: z.literal('node'), node }),
]);

const nextStep = z.strictObject({
  id: z.string(),
  cause: z.string().describe('This is the `id` of the cause that the step fixes.'),
  action: z
    .strictObject({ verb: z.enum(VERBS), target })
    .optional()
    .describe('plasmatop can run this action to perform the step. The field is absent for a manual step.'),
  command: z.string().optional().describe('This command line runs the action.'),
  message: z.string(),
  why: z.string(),
  lastResort: z.boolean(),
  nodes: z.array(node),
  expectedMs: z
    .number()
    .optional()
    .describe(
      'Everything that the step starts is expected to be available again after this many milliseconds.',
    ),
  regains: z.array(service).describe('These services regain their quorum after the step.'),
});

export const statusSchema = z
  .strictObject({
    schema: z
      .literal(1)
      .describe(
        'This is the version of the output format. The number increases with every incompatible change.',
      ),
    cluster: z.string(),
    atMs: ms,
    verdict,
    headline,
    counts: z
      .record(verdict, z.number())
      .describe('This object gives the number of instances with each verdict.'),
    insecure: z.boolean(),
    capabilities: z.array(capability),
    path,
    causes: z
      .array(cause)
      .describe('This list contains the root causes of the current problems, with the most important first.'),
    warnings: z
      .array(cause)
      .describe(
        'This list contains problems that no failing instance shows: warnings about services that pass their checks, and user requests that fail.',
      ),
    verdictWithoutMaintenance: headline.shape.verdict
      .optional()
      .describe(
        'This is the verdict when everything in maintenance is ignored. The field is present only if maintenance covers all failures, and then determines the exit code.',
      ),
    maintenance: z.array(
      z.strictObject({ target: z.string(), by: z.string(), reason: z.string().optional(), untilMs: ms }),
    ),
    notices: z
      .array(z.string())
      .describe('Notices are informational messages that do not affect any verdict.'),
    services: z.array(serviceState),
    instances: z.array(instanceState),
    nodes: z.array(nodeState),
    next: z
      .array(nextStep)
      .describe(
        'This list contains the suggested steps to fix the problems, in the order in which to perform them.',
      ),
  })
  .meta({ title: 'plasmatop status --json' });
