/** The shape of `plasmatop status --json`, version 1, as a schema that documents and tests it. */

import { z } from 'zod';
import { CLUE_GRADES } from '../src/diagnose/clues/clues.ts';
import { DETECTORS } from '../src/diagnose/detectors/list.ts';
import { VERBS } from '../src/model/actions/verbs.ts';
import { CAUSAL_BASES } from '../src/model/finding.ts';
import { sshFailureKindSchema } from '../src/model/ssh-state.ts';

const VERDICTS =
  '`ok`: healthy. `degraded`: works with a fault. `starting`: is starting. `late`: takes much longer to start than usual. `down`: does not work. `blocked`: fails because of a dependency. `unknown`: no recent data.';
const HOP_STATES =
  '`passes`: requests succeed. `slow`: requests are delayed. `uncertain`: the receiver is starting, fails a check or has no data. `dead`: requests fail. `unwatched`: the receiver is not monitored.';
const EPOCH = 'in milliseconds since the Unix epoch';
const MONOTONIC = "in milliseconds on the node's monotonic clock";

const verdict = z
  .enum(['ok', 'degraded', 'starting', 'late', 'down', 'blocked', 'unknown'])
  .describe(`The health. ${VERDICTS}`);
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
  localProblem: z
    .string()
    .optional()
    .describe(
      'This text describes a problem on the host that runs plasmatop. The problem affects everything that is reported about the nodes.',
    ),
  summary: z
    .string()
    .describe('The most important finding, or the state of a healthy cluster, in one sentence.'),
  userImpact: z.string().optional().describe('This text describes the impact on users.'),
  evidenceLimits: z
    .string()
    .optional()
    .describe(
      'Only for a healthy cluster: what plasmatop could not read or check, and how many services are checked only by an open port or by their systemd state.',
    ),
  cause: z
    .string()
    .optional()
    .describe('One line with the causes behind the summary, or else the most important note.'),
  causeLabel: z
    .enum(['cause', 'symptom', 'suspect', 'also'])
    .optional()
    .describe(
      'How the line in `cause` relates to the summary. `cause`: explains it. `symptom`: is an effect whose cause is unknown. `suspect`: may explain it. `also`: is a separate problem. Absent if that line is only a note.',
    ),
  isUnexplained: z
    .literal(true)
    .optional()
    .describe('This field is present if plasmatop found only symptoms and no cause.'),
  remedy: z
    .string()
    .optional()
    .describe(
      'The advice for the problem in `summary` if no cause is linked to it, for example when plasmatop cannot read the state of the services.',
    ),
});

const capability = z.strictObject({
  id: z.string().describe('The id of the capability in the topology.'),
  title: z.string().describe('The display name of the capability.'),
  state: z
    .enum(['works', 'at-risk', 'degraded', 'starting', 'lost', 'unknown'])
    .describe(
      '`works`: available. `at-risk`: one more failure would cause an outage. `degraded`: impaired. `starting`: a required service is starting. `lost`: unavailable. `unknown`: no data.',
    ),
  services: z
    .array(service)
    .describe('The services that are responsible for the state. Empty if the capability works.'),
  causes: z
    .array(
      z.strictObject({
        service,
        message: z.string().describe('The state of the service, as text.'),
        risk: z
          .union([
            z.strictObject({
              kind: z
                .enum(['quorum', 'split'])
                .describe(
                  '`quorum`: the quorum has no spare vote. `split`: the members of the group disagree.',
                ),
            }),
            z.strictObject({
              kind: z.literal('last').describe('`last`: only the instance on `node` still works.'),
              node,
            }),
          ])
          .optional()
          .describe('Why one more failure would cause an outage.'),
      }),
    )
    .describe('The state of each responsible service.'),
  mitigation: z
    .string()
    .optional()
    .describe('This text describes the fallback that is in effect, such as a cache.'),
});

const path = z
  .strictObject({
    state: z
      .enum(['passes', 'slow', 'uncertain', 'dead', 'unwatched'])
      .describe(`The state of the whole path. ${HOP_STATES}`),
    summary: z
      .string()
      .describe(
        'How far a request gets. Empty if no hop is monitored, or if no hop is dead but the capability of the path is lost.',
      ),
    failsAt: service.optional().describe('The service at which a request fails. Absent if no hop is dead.'),
    workingDownstream: z.array(service).describe('The working services after the first dead hop, if any.'),
    fallbacks: z
      .array(z.strictObject({ service, text: z.string().describe('The description of the mitigation.') }))
      .describe('The mitigations that the topology lists for the lost services.'),
    hops: z
      .array(
        z.strictObject({
          from: z.string().describe('The sender: a service, an external system, or client.'),
          to: z.string().describe('The receiver: a service, an external system, or client.'),
          kind: z
            .enum(['forward', 'call'])
            .describe('`forward`: the request is handed on. `call`: the sender waits for a response.'),
          label: z.string().describe('The label of the hop in the topology.'),
          state: z
            .enum(['passes', 'slow', 'uncertain', 'dead', 'unwatched'])
            .describe(`The state of the hop. ${HOP_STATES}`),
          reason: z.string().describe('The reason for the state. Empty for `passes` and `unwatched`.'),
          reached: z.boolean().describe('True if no earlier hop is dead.'),
        }),
      )
      .describe('The hops of the path, in order.'),
  })
  .describe(
    'This object shows how far a typical request gets along the data flow that the topology describes.',
  );

const cause = z.strictObject({
  id: z
    .string()
    .describe('Identifies the finding for as long as its kind and its first subject stay the same.'),
  kind: z
    .enum(DETECTORS.map(({ kind }) => kind))
    .describe(DETECTORS.map(({ kind, condition }) => `\`${kind}\`: ${condition}`).join('\n')),
  verdict: z
    .enum(['down', 'blocked', 'degraded', 'late', 'starting', 'unknown', 'ok'])
    .describe(`The severity, which is \`ok\` for an anomaly that raises no alarm. ${VERDICTS}`),
  summary: z.string().describe('The summary describes the problem in one sentence.'),
  subjects: z
    .array(z.string())
    .describe(
      'The problem concerns these instances (service@node), nodes, first-boot steps (step@node) or services.',
    ),
  nodes: z.array(node).describe('The nodes of the subjects.'),
  services: z.array(service).describe('The services of the subjects.'),
  location: z.string().describe('The subjects in a few words, such as "chainfire on node02".'),
  reason: z.string().describe('The problem in a few words, such as "failed, exit 3".'),
  claim: z
    .enum(['cause', 'suspect', 'symptom'])
    .describe(
      'The label in the header. `cause`: a fault was observed. `suspect`: the problem is an inference. `symptom`: something fails, and the reason is not known.',
    ),
  grade: z
    .enum(['observed', 'inferred'])
    .describe(
      '`observed`: a node or a check reported the problem. `inferred`: the problem follows from several facts.',
    ),
  chain: z
    .array(
      z.strictObject({
        subject: z.string().describe('The users, a service, an instance, a boot step or a node.'),
        evidence: z.string().describe('What was observed there.'),
        basis: z
          .enum(CAUSAL_BASES)
          .optional()
          .describe(
            'Why the next step explains this one. `direct`: the fault is in its own unit, processes or checks. `dependency`: it needs the other service or boot step. `observed-wait`: its connections wait for the other instance. `log-record`: a logged error states the reason. `same-node`: the fault is in its node. `same-group`: it lacks other members of its group.',
          ),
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
        label: z
          .enum(Object.keys(CLUE_GRADES))
          .describe(
            '`log`: an error or another new line that a unit keeps logging. `status`: the status text of the unit. `disk`: what fills a full disk. `port`: the state of the port of a peer that an error names. `peers`: an error that other members log about the failing node. `unread`: a log file that may have the reason, but cannot be read. `change`: a recent change. `before`: a preceding event. `differs`: a difference from healthy nodes. `guess`: a possible explanation. `warning`: a related risk or a gap in the evidence.',
          ),
        grade: z
          .enum(['observed', 'inferred', 'guessed'])
          .describe(
            'The certainty of the link to the cause. `observed`: seen directly. `inferred`: deduced from observations. `guessed`: based on timing, a log pattern or what is usual.',
          ),
        text: z.string().describe('The text of the clue.'),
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
      'The specific reason for the failure, from a recognised error in `log` or from the state of the node, for example that another process uses the port.',
    ),
  sinceMs: ms.describe(`When the problem began or was first seen, ${EPOCH}.`),
  predatesConsole: z
    .literal(true)
    .optional()
    .describe(
      'This field is present if the problem is known to have begun before plasmatop started. In that case, `sinceMs` comes from a source such as systemd, a log or a certificate.',
    ),
  inMaintenance: z
    .literal(true)
    .optional()
    .describe(
      'This field is present if maintenance covers the problem, or all of its causes. A cause of an outage is not covered, unless it only concerns system units or jobs and explains no other failure.',
    ),
  recurrence: z
    .strictObject({
      count: z.number().describe('The number of episodes.'),
      firstMs: ms.optional(),
      lastMs: ms,
    })
    .optional()
    .describe(
      'A recurring problem has had `count` episodes, of which the first began at `firstMs` and the latest at `lastMs`. Between episodes, the `kind` of the problem is `recurring`.',
    ),
  changeInterval: z
    .strictObject({ fromMs: ms, toMs: ms })
    .describe(
      'The estimated onset, usually from the last good poll (`fromMs`) to the first bad one (`toMs`).',
    ),
  sharedTag: z
    .strictObject({
      tag: z.string().describe('The name of the tag.'),
      all: z.boolean().describe('True if every node with the tag is affected.'),
      withinMs: z.number().describe('All affected nodes changed state within this many milliseconds.'),
    })
    .optional()
    .describe('A tag that all affected nodes have, such as their rack.'),
  explains: z
    .array(instance)
    .describe('The failing instances that this cause explains, without its own subjects.'),
});

const quorum = z.strictObject({
  service,
  members: z
    .array(node)
    .describe('These nodes are voting members as far as plasmatop knows, whether or not they are up.'),
  nonVoting: z.array(node).optional().describe('These nodes report that they are not voting members.'),
  expected: z
    .number()
    .describe(
      'This is the number of voting members. The number exceeds the length of `members` if the members report a larger group.',
    ),
  needed: z.number().describe('The number of votes that the quorum needs.'),
  votes: z.number().describe('The number of votes that are available now.'),
  status: z
    .enum(['held', 'lost', 'forming', 'unknown'])
    .describe(
      '`held`: there are enough votes. `lost`: there are too few, or the members have no leader. `forming`: the members are still starting or choosing a leader. `unknown`: there is too little data.',
    ),
  everHeld: z
    .boolean()
    .optional()
    .describe('True if the quorum has held at some time since plasmatop started.'),
  leader: node.optional().describe('The node of the leader, if that is known.'),
  faults: z
    .array(
      z.union([
        z.strictObject({ kind: z.literal('no-leader').describe('`no-leader`: the group has no leader.') }),
        z.strictObject({
          kind: z.literal('two-leaders').describe('`two-leaders`: several members claim to lead.'),
          nodes: z.array(node).describe('The nodes that claim to lead.'),
        }),
        z.strictObject({
          kind: z
            .literal('size-disagreement')
            .describe('`size-disagreement`: the members report different group sizes.'),
          sizes: z
            .record(z.string(), z.number())
            .describe('The group size that each member reports, by node.'),
        }),
        z.strictObject({
          kind: z
            .literal('beyond-inventory')
            .describe(
              '`beyond-inventory`: the group has members that are not watched. This is not a failure.',
            ),
          size: z.number().describe('The group size that the members report.'),
          watched: z.number().describe('The number of watched members.'),
        }),
        z.strictObject({
          kind: z
            .literal('leader-elsewhere')
            .describe('`leader-elsewhere`: the leader is not watched. This is not a failure.'),
        }),
      ]),
    )
    .describe('The irregularities in what the members report.'),
});

const serviceState = z.strictObject({
  name: service,
  verdict,
  reason: z.string().describe('The reason for the verdict. May be empty.'),
  blockedBy: blocker.optional().describe('The failing dependency that blocks the service.'),
  partlyBlockedBy: blocker
    .optional()
    .describe('This dependency blocks some instances of the service, while the other instances still work.'),
  missingDependency: service
    .optional()
    .describe('This direct or indirect dependency of the service is completely unavailable.'),
  instances: z.array(instance).describe('The ids of the instances of the service.'),
  sinceMs: ms.describe(`When the verdict began, ${EPOCH}.`),
  quorum: quorum.optional().describe('The state of the quorum, if the service has one.'),
});

const jobState = z.strictObject({
  name: z.string().describe('The name of the unit, of the crontab, or of the program that the job runs.'),
  node,
  verdict,
  scheduler: z
    .enum(['timer', 'cron'])
    .describe('`timer`: a systemd timer starts the job. `cron`: cron starts it.'),
  schedule: z
    .string()
    .optional()
    .describe('When the job runs. Absent if the account cannot read its crontab.'),
  source: z.string().optional().describe('The timer or the crontab that defines the job.'),
  isSystem: z.boolean().describe('The job has come with the distribution.'),
  unit: unit.optional().describe('The unit that the timer starts.'),
  user: z.string().optional().describe('The account as which cron runs the job.'),
  command: z
    .string()
    .optional()
    .describe('The command of a cron job. Arguments that may be secrets are masked.'),
  outputFile: z.string().optional().describe('The file to which the command redirects its messages.'),
  problem: z
    .strictObject({
      kind: z
        .enum(['failed', 'overdue', 'skipped', 'rejected'])
        .describe(
          '`failed`: the last run has failed or logged an error. `overdue`: the job does not start when it is due. `skipped`: a condition keeps skipping it. `rejected`: cron ignores its crontab.',
        ),
      reason: z.string().describe('The evidence, such as the exit status or the unmet condition.'),
    })
    .optional()
    .describe('This field is present if the job has a problem.'),
  lastRun: z
    .strictObject({
      atMs: ms.describe(`When the run began (cron) or ended (a timer), ${EPOCH}.`),
      outcome: z
        .enum(['ok', 'ran', 'running', 'failed', 'skipped'])
        .describe(
          '`ok`: the run has succeeded. `ran`: it has ended, and cron logs no exit status. `running`: it is under way. `failed`: it has failed. `skipped`: a condition was not met.',
        ),
    })
    .optional()
    .describe('The last run. Absent if the log has none.'),
  lastSuccessMs: ms
    .optional()
    .describe(`The time of the last run that is known to have succeeded, ${EPOCH}.`),
});

const execMainCode = z
  .number()
  .describe('How the process ended (ExecMainCode): 1 exited, 2 killed, 3 dumped core.');
const exitCode = z
  .number()
  .describe('The exit status of the process, or the number of the signal that ended it.');

const unitEnd = z.strictObject({
  failedCommand: z
    .strictObject({
      setting: z.string().describe('The setting that defines the command, such as ExecStartPre.'),
      program: z.string().describe('The program of the command, without arguments.'),
      execMainCode,
      exitCode,
    })
    .optional()
    .describe('The command that failed, if that was not the main process.'),
  result: z.string().describe('The Result property of the run, such as exit-code.'),
  exitCode: exitCode.optional(),
  execMainCode: execMainCode.optional(),
  type: z.string().optional().describe('The Type= setting of the unit.'),
});

const unitFacts = z
  .strictObject({
    unit,
    load: z.string().describe('The LoadState property, such as loaded or masked.'),
    active: z.string().describe('The ActiveState property, such as active or failed.'),
    sub: z.string().describe('The SubState property, such as running.'),
    result: z.string().describe('The Result property, such as success or exit-code.'),
    type: z.string().optional().describe('The Type= setting, such as notify.'),
    unitFile: z.string().optional().describe('The UnitFileState property, such as enabled.'),
    restarts: z.number().optional().describe('The number of automatic restarts (NRestarts).'),
    exitCode: exitCode.optional(),
    execMainCode: execMainCode.optional(),
    mainPid: z.number().optional().describe('The id of the main process (MainPID).'),
    statusText: z
      .string()
      .optional()
      .describe('The status that the service has sent to systemd (StatusText).'),
    invocation: z.string().optional().describe('The InvocationID of the present or last run.'),
    needsReload: z
      .boolean()
      .optional()
      .describe('True if the unit file has changed since systemd loaded it (NeedDaemonReload).'),
    job: z.number().optional().describe('The id of the pending systemd job of the unit.'),
    inactiveExitMs: z.number().optional().describe(`When the unit last began to start, ${MONOTONIC}.`),
    activeEnterMs: z.number().optional().describe(`When the unit last became active, ${MONOTONIC}.`),
    activeExitMs: z.number().optional().describe(`When the unit last left the active state, ${MONOTONIC}.`),
    inactiveEnterMs: z
      .number()
      .optional()
      .describe(`When the unit last became inactive or failed, ${MONOTONIC}.`),
    stateChangeMs: z.number().optional().describe(`When the state of the unit last changed, ${MONOTONIC}.`),
    timeoutStartMs: z
      .number()
      .optional()
      .describe('The time limit for a start (TimeoutStartSec=), in milliseconds.'),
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
          active: z.string().optional().describe('The ActiveState property of the trigger.'),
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
        count: z.number().describe('The number of crashes.'),
        firstMs: z.number().optional().describe('The time of the first crash, if that is known.'),
        gapMs: z.number().optional().describe('The time between the last two crashes.'),
        isPaused: z
          .literal(true)
          .optional()
          .describe(
            'Present while the unit has been up long enough to count as working, although it may crash again.',
          ),
        lastMs: z.number().describe('The time of the latest crash.'),
        restarts: z.number().describe('The NRestarts property of the present run.'),
        end: unitEnd.optional().describe('How the latest crash ended, if that was observed.'),
      })
      .optional()
      .describe(
        "This field is present after one or more crashes with an automatic restart, until the unit has stayed up for a while. Times are in milliseconds on the node's monotonic clock, and `gapMs` is the number of milliseconds between the last two crashes.",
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
  label: z.string().describe('A short text for a table cell, such as "4 ms" or "failed".'),
  reason: z.string().describe('The reason for the verdict, or a warning. May be empty.'),
  blockedBy: blocker
    .optional()
    .describe('The failing dependency: an instance or, without `node`, a whole service.'),
  stoppedWith: unit
    .optional()
    .describe('The instance was stopped with this required unit, and only that unit was started again.'),
  missingStep: unit
    .optional()
    .describe('The instance is degraded because the boot step with this unit is not done.'),
  split: z
    .enum(['two-leaders', 'sizes', 'clusters'])
    .optional()
    .describe(
      'This field is present if the instance is degraded only because the members of its group disagree. Either several members claim to be the leader (`two-leaders`), or they report different group sizes (`sizes`) or cluster ids (`clusters`).',
    ),
  cause: z
    .string()
    .optional()
    .describe('This is the `id` of the cause that includes this instance or explains its failure.'),
  sinceMs: ms.describe(`When the verdict began, ${EPOCH}.`),
  downSinceMs: ms
    .optional()
    .describe(`When the instance was first seen down, ${EPOCH}. Failed starts do not reset this time.`),
  ageMs: z
    .number()
    .optional()
    .describe(
      'The age of the newest check result in milliseconds, rounded down to whole poll intervals. If an outdated response makes an otherwise healthy instance unknown, the age of that response.',
    ),
  stale: z.boolean().describe('True if the data about the instance is outdated.'),
  latencyMs: z
    .number()
    .optional()
    .describe(
      'The duration of the slowest check that passed its last poll, in milliseconds. Absent if none did.',
    ),
  memberRole: z
    .enum(['leader', 'follower', 'candidate', 'learner', 'removed'])
    .optional()
    .describe(
      'The reported role. `leader`: leads the group. `follower`: votes and follows a leader. `candidate`: votes but knows no leader. `learner`: replicates without a vote. `removed`: has left the group.',
    ),
  nonVoting: z
    .literal(true)
    .optional()
    .describe(
      'This field is present if the instance reported in its last response that it is not a voting member of its group.',
    ),
  roleSinceMs: ms.optional().describe(`When the present role and group size were first seen, ${EPOCH}.`),
  clusterSize: z.number().optional().describe('The number of voting members that the instance reports.'),
  checks: z
    .array(
      z.strictObject({
        id: z.string().describe('The id of the check, as service@node#check.'),
        name: z.string().describe('The id of the check within its service.'),
        verdict: z
          .enum(['ok', 'degraded', 'failing', 'unknown'])
          .describe(
            '`ok`: the check passes. `degraded`: the response is slow or reports a fault, or a failure is not yet confirmed. `failing`: the check fails. `unknown`: there is no usable result.',
          ),
        reason: z.string().describe('The reason for the verdict of the check. May be empty.'),
      }),
    )
    .describe('The health checks of the instance.'),
  unit: unitFacts.optional(),
  healthyRunStartMs: z
    .number()
    .optional()
    .describe(
      `When the unit became active, ${MONOTONIC}. Present once the instance has been seen healthy in that run.`,
    ),
  certificateNotAfterMs: ms
    .optional()
    .describe(`The earliest expiry of a certificate of the instance, ${EPOCH}.`),
  insecure: z
    .boolean()
    .describe(
      'The value is true if a check of this instance ran without verifying the TLS certificate at all. `allowUnknownCa` does not count.',
    ),
});

const sshFailure = z.strictObject({
  kind: z
    .enum(sshFailureKindSchema.options)
    .describe(
      '`host-key-changed`, `host-key-unknown`: the host key is not trusted. `auth`: the login was denied. `interactive-auth`: the login needs a code or a password. `agent`: the agent refused to sign. `unsupported`: plasmatop cannot work with the server. `approval`: the login waits for a step in a browser. `no-commands`: the node runs no commands. `no-fork`: the node cannot start processes. `expired`: the account or its credential has expired. `refused`, `timeout`, `unreachable`, `dns`: the network error of that name. `config`: the ssh configuration is invalid, the port has no compatible ssh server, or sh cannot start for a node that is this host. `busy`: a limit on connections or sessions was reached, or the server dropped the connection before the key exchange. `closed`: the node blocks logins, as during a boot or shutdown, or the connection ended for another reason. `no-client`: ssh cannot be run on this host. `no-systemd`: systemd does not respond. `cancelled`: plasmatop or the operator ended the attempt.',
    ),
  detail: z.string().describe('The error message, usually from ssh.'),
  remedy: z.string().describe('How to fix the failure.'),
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
  summary: z
    .string()
    .optional()
    .describe('This field has a few words on what is wrong, if the kind alone does not say it.'),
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

const disconnectedAtMs = ms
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
    atMs: ms.describe(`When the values were read, ${EPOCH}.`),
    fileSystems: z
      .array(
        z.strictObject({
          mounts: z
            .array(z.string())
            .describe(
              'These are the mount points of the file system. The one that df lists comes first. Read-only and writable mounts have separate entries.',
            ),
          sizeKib: kib,
          freeKib: kib.describe('The space that unprivileged processes can use, in KiB.'),
          usedKib: kib.optional().describe('The used space, in KiB.'),
          freeInodes: z
            .number()
            .optional()
            .describe('The number of free inodes. Absent if the file system has no fixed number.'),
          isReadOnly: z.literal(true).optional().describe('Present if the file system is read-only.'),
          isDeliberate: z
            .literal(true)
            .optional()
            .describe('This field is present if the file system was mounted read-only on purpose.'),
        }),
      )
      .describe('The local file systems.'),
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
      .array(
        z.strictObject({
          folder: z.string().describe('The data directory.'),
          mount: z.string().describe('The mount point that holds the directory.'),
        }),
      )
      .optional()
      .describe(
        'These data directories are on a different mount than their path suggests, because of a symbolic link.',
      ),
    memoryKib: z
      .strictObject({ total: kib, available: kib })
      .optional()
      .describe('The total and the available memory.'),
    swapKib: z
      .strictObject({ total: kib, free: kib })
      .optional()
      .describe('The total and the free swap space.'),
    load: z.number().optional().describe('This is the load average over the last minute.'),
    pressure: z
      .strictObject({ cpu: percent, memory: percent, io: percent })
      .partial()
      .optional()
      .describe('The pressure stall information for each resource.'),
    oomKills: z
      .number()
      .optional()
      .describe(
        'This is the number of processes that the out-of-memory killer has killed since boot. A container reports the number for its whole host.',
      ),
    clockOffsetMs: z
      .number()
      .optional()
      .describe(
        "The node's clock is at least this many milliseconds ahead of the host that runs plasmatop, or behind it if the value is negative. The value is 0 if network delay could explain the difference.",
      ),
    softReboots: z.number().optional().describe('The number of soft reboots since the kernel started.'),
    changedUnits: z
      .array(unit)
      .optional()
      .describe('The unit files or drop-ins of these units changed after systemd last loaded them.'),
    shutdown: z
      .strictObject({
        isReboot: z.boolean().describe('True if the shutdown is a reboot.'),
        atMs: z.number().describe(`The scheduled time, ${EPOCH} by the node's clock.`),
      })
      .optional()
      .describe('The scheduled shutdown, if there is one.'),
    failedUnits: z.array(unit).optional().describe('The units that systemd lists as failed.'),
  })
  .describe(
    'This object describes the disks, memory and load of the node. Values that the node does not report are omitted.',
  );

const nodeState = z.strictObject({
  name: node,
  verdict,
  reachable: z
    .boolean()
    .describe(
      'False if all checks, or else ssh, time out or have no route, and while the node refuses all connections.',
    ),
  reason: z.string().describe('The reason for the verdict. May be empty.'),
  sinceMs: ms.describe(`When the verdict began, ${EPOCH}.`),
  overdue: z
    .strictObject({
      checks: z.number().describe('The number of checks of the unhealthy instances on the node.'),
      instances: z.array(instance).describe('The instances that systemd reports as active.'),
    })
    .optional()
    .describe(
      'This field is present if the node is reachable over ssh but all of its checks time out, although systemd reports the listed instances, at least two, as active.',
    ),
  connection: z
    .union([
      z.strictObject({ state: z.literal('none').describe('`none`: ssh is not used for the node.') }),
      z.strictObject({
        state: z.literal('connecting').describe('`connecting`: a login is in progress.'),
        sinceMs: ms.describe(`When the state began, ${EPOCH}.`),
        previousFailure: sshFailure.optional().describe('Why the previous attempt failed.'),
        disconnectedAtMs,
      }),
      z.strictObject({
        state: z.literal('up').describe('`up`: the connection works.'),
        sinceMs: ms.describe(`When the state began, ${EPOCH}.`),
        disconnectedAtMs,
      }),
      z.strictObject({
        state: z.literal('failed').describe('`failed`: the connection has failed.'),
        sinceMs: ms.describe(`When the state began, ${EPOCH}.`),
        failure: sshFailure.describe('Why the connection failed.'),
        disconnectedAtMs,
      }),
    ])
    .describe('This object describes the state of the ssh connection to the node.'),
  hostFaults: z
    .array(
      z.discriminatedUnion('kind', [
        z.strictObject({
          kind: z
            .enum(['full', 'no-inodes', 'read-only', 'filling'])
            .describe(
              '`full`: the free space is at most 16 MiB and at most 2% of the size. `no-inodes`: no inodes are left. `read-only`: the file system is unexpectedly read-only. `filling`: the file system will soon be full.',
            ),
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
          kind: z.literal('clock').describe('`clock`: the clock is wrong.'),
          ms: z
            .number()
            .describe(
              "The node's clock is this many milliseconds ahead of the other clocks. The value is negative if the clock is behind.",
            ),
        }),
        z.strictObject({
          kind: z.literal('slow-link').describe('`slow-link`: the network link is slow.'),
          ms: z.number().describe('A network round trip to the node takes at least this many milliseconds.'),
        }),
        z
          .strictObject({ kind: z.literal('memory').describe('`memory`: the node is short of memory.') })
          .describe('The node has so little free memory that its processes stall.'),
        z.strictObject({
          kind: z.literal('shutdown').describe('`shutdown`: a shutdown is scheduled.'),
          isReboot: z.boolean().describe('True if the shutdown is a reboot.'),
          atMs: z
            .number()
            .describe(
              "The shutdown is scheduled for this time, in milliseconds since the Unix epoch by the node's clock.",
            ),
        }),
        z.strictObject({
          kind: z.literal('broken-mount').describe('`broken-mount`: each access to a mount fails at once.'),
          path: z.string().describe('This is the mount point.'),
          error: z.string().describe('Each access fails with this error.'),
        }),
        z.strictObject({
          kind: z.literal('unmounted').describe('`unmounted`: an entry of /etc/fstab is not mounted.'),
          path: z.string().describe('This is the mount point.'),
          isOptional: z
            .literal(true)
            .optional()
            .describe('True if the entry has the option `nofail`, and was never seen mounted.'),
        }),
        z.strictObject({
          kind: z.literal('array').describe('`array`: a software RAID array is degraded or does not run.'),
          name: z
            .string()
            .describe('This is the name of the array or pool, or the UUID of a btrfs file system.'),
          system: z
            .enum(['zfs', 'btrfs'])
            .optional()
            .describe('`zfs` or `btrfs`. The field is absent for an array of /proc/mdstat.'),
          state: z
            .enum(['active', 'degraded', 'inactive', 'broken'])
            .describe(
              '`active`: the array runs. `degraded`: a ZFS pool runs with a faulty disk. `inactive`: it is assembled, but not started. `broken`: too many of its disks have failed.',
            ),
          members: z
            .strictObject({
              expected: z.number().describe('The array should have this many disks.'),
              working: z.number().describe('This many disks are in sync.'),
            })
            .optional()
            .describe(
              'The field is absent for ZFS, and if the array is inactive or its level has no redundancy.',
            ),
          failedMembers: z.array(z.string()).optional().describe('These disks of the array have failed.'),
          rebuiltPercent: z.number().optional().describe('A running rebuild has got this far, in per cent.'),
        }),
        z.strictObject({
          kind: z.literal('hanging').describe('`hanging`: a file system does not respond.'),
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
    .array(
      z.strictObject({
        subject: z.string().describe('The information that is missing.'),
        reason: z.string().describe('Why the information is missing.'),
        remedy: z.string().describe('How to make the information available.'),
      }),
    )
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
        name: z.string().describe('The name of the boot step.'),
        unit,
        service: service.optional(),
        state: z
          .enum(['failed', 'late', 'not-started', 'held'])
          .describe(
            '`failed`: the step failed, or keeps failing. `late`: the step may hang. `not-started`: its requirements are up, but nothing starts it. `held`: a required unit is down.',
          ),
        reason: z.string().describe('The reason for the state of the step.'),
        requiredUnit: unit
          .optional()
          .describe('The required unit that holds the step up, or with which the step was stopped.'),
        sinceMs: ms.describe(`When the state began, ${EPOCH}.`),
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
  z.strictObject({
    kind: z.literal('instance').describe('`instance`: one service on one node.'),
    service,
    node,
  }),
  z.strictObject({
    kind: z.literal('step').describe('`step`: one boot step on one node.'),
    step: z.string().describe('The name of the boot step.'),
    node,
  }),
  z.strictObject({ kind: z.literal('node').describe('`node`: a whole node.'), node }),
]);

const nextStep = z.strictObject({
  id: z.string().describe('Identifies the step.'),
  cause: z.string().describe('This is the `id` of the cause that the step fixes.'),
  action: z
    .strictObject({
      verb: z
        .enum(VERBS)
        .describe(
          '`start`, `stop`, `restart`, `reload`, `reset-failed`, `daemon-reload`, `enable`, `kill`: as in systemctl. `thaw`: resume a frozen or suspended unit. `rerun`: run a one-shot unit again. `bring-up`: start everything that should run on a node.',
        ),
      target: target.describe('What the action applies to.'),
    })
    .optional()
    .describe('plasmatop can run this action to perform the step. The field is absent for a manual step.'),
  command: z.string().optional().describe('This command line runs the action.'),
  message: z.string().describe('The instruction for the operator.'),
  reason: z.string().describe('Why the step is suggested.'),
  lastResort: z.boolean().describe('True if the step is not certain to help.'),
  nodes: z.array(node).describe('The nodes that the step concerns.'),
  expectedMs: z
    .number()
    .optional()
    .describe(
      'Everything that the step starts is expected to be available again after this many milliseconds.',
    ),
  restoresQuorum: z.array(service).describe('These services regain their quorum after the step.'),
});

export const statusSchema = z
  .strictObject({
    schema: z
      .literal(1)
      .describe(
        'This is the version of the output format. The number increases with every incompatible change.',
      ),
    cluster: z.string().describe('The name of the cluster.'),
    atMs: ms.describe(`The time of the evaluation, ${EPOCH}.`),
    verdict,
    headline: headline.describe('The summary that the console shows in its header.'),
    counts: z
      .record(verdict, z.number())
      .describe('This object gives the number of instances with each verdict.'),
    insecure: z
      .boolean()
      .describe(
        'True if any check runs without verifying the TLS certificate at all. `allowUnknownCa` does not count.',
      ),
    capabilities: z
      .array(capability)
      .describe('The state of each function that the cluster offers to its users.'),
    path,
    causes: z
      .array(cause)
      .describe('This list contains the root causes of the current problems, with the most important first.'),
    warnings: z
      .array(cause)
      .describe(
        'This list contains problems that no failing instance shows: warnings about nodes or about services that pass their checks, user requests that fail, and anomalies that prove no fault.',
      ),
    verdictWithoutMaintenance: verdict
      .optional()
      .describe(
        `The verdict when everything in maintenance is ignored. Present only if maintenance covers all failures, and then determines the exit code. ${VERDICTS}`,
      ),
    maintenance: z
      .array(
        z.strictObject({
          target: z.string().describe('The node, service@node or step@node that is in maintenance.'),
          by: z.string().describe('The operator who began the maintenance.'),
          reason: z.string().optional().describe('The reason that the operator gave.'),
          untilMs: ms.describe(`When the maintenance expires, ${EPOCH}.`),
        }),
      )
      .describe('The active maintenance windows.'),
    notices: z
      .array(z.string())
      .describe('Notices are informational messages that do not affect any verdict.'),
    services: z.array(serviceState).describe('The state of each service over all its nodes.'),
    instances: z.array(instanceState).describe('The state of each service on each node.'),
    jobs: z.array(jobState).describe('The state of each scheduled job, of a timer or of cron, on each node.'),
    nodes: z.array(nodeState).describe('The state of each node.'),
    next: z
      .array(nextStep)
      .describe(
        'This list contains the suggested steps to fix the problems, in the order in which to perform them.',
      ),
  })
  .meta({ title: 'plasmatop status --json' });
