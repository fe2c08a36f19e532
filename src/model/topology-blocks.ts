/**
 * Defines the parts of a topology that are the same in a topology file and in the loaded form, which a recording holds.
 * Both schemas are built from these parts: config/topology/schema.ts for a file, and topology-schema.ts for a
 * recording.
 */
import * as z from 'zod';
import type { Shape } from './schema.ts';
import { UNIT_TYPES } from './unit-type.ts';

export type TextSchema = z.ZodType<string, string>;

/** The schemas of single values. Those for a file explain each mistake; those for a recording check only the type. */
export type ValueSchemas = {
  /** Any text on one line. */
  readonly text: TextSchema;
  /** The name of a service, step, check or capability. */
  readonly shortName: TextSchema;
  readonly unitName: TextSchema;
  readonly port: z.ZodType<number, number>;
  /** The name of a field in a health answer, or a JSONPath. */
  readonly fieldName: TextSchema;
  readonly block: <Keys extends z.ZodRawShape>(keys: Keys) => z.ZodObject<Keys>;
};

const flag = z.boolean().exactOptional();
const unitType = z.enum(UNIT_TYPES);

export const fieldBlock = ({ text, shortName, fieldName, block }: ValueSchemas) =>
  block({
    /**
     * A field of a JSON object, a JSONPath that begins with `$`, a metric, or a column of a CSV table: `up{job="db"}`.
     */
    name: fieldName,
    /**
     * - `status`: must equal `equals` or be in `oneOf`, otherwise the instance is degraded.
     * - `fault`: the instance is degraded if the answer has it; with `equals`, `oneOf` or `atLeast`, only with such a
     *   value.
     * - `connection`: the connection to another service; must equal `equals` if present.
     * - `member-role`: leader, follower or candidate; with `roles`, the word that means each of them.
     * - `cluster-size`: the number of members that this one sees, or a JSONPath that finds each of them.
     * - `members`: a JSONPath that finds texts with the `host:port` of each member that this one knows.
     * - `position`: the position in the replication log; of several such fields, the highest counts.
     * - `replicas`: how many replicas a leader feeds, or a JSONPath that finds each of them; none if it is absent.
     * - `replication-id`: identifies the history of the data; primaries that share an id belong to one group.
     * - `cluster-id`: the same on all members of one cluster.
     * - `primary-host`, `primary-port`: the address of the server that a replica follows.
     * - `no-takeover`: the member cannot replace a primary or a synchronous replica if the answer has it; with `equals`
     *   or `oneOf`, only with such a value.
     * - `reason`: the program's own explanation, which is quoted with the fault of a `status` or `fault` field.
     * - `info`: shown, not evaluated.
     */
    role: z.enum([
      'status',
      'fault',
      'connection',
      'member-role',
      'cluster-size',
      'members',
      'position',
      'replicas',
      'replication-id',
      'cluster-id',
      'primary-host',
      'primary-port',
      'no-takeover',
      'reason',
      'info',
    ]),
    equals: text.exactOptional(),
    oneOf: z.array(text).nonempty().exactOptional(),
    /** For `status`: the unhealthy values that are only a warning. Every other one is an error. */
    warning: z.array(text).nonempty().exactOptional(),
    /** For `status` and `fault`: the meaning of an unhealthy value, in plain words: "its last snapshot failed". */
    message: text.exactOptional(),
    /** For `fault`: a number, or the name of the field that has it. */
    atLeast: z.union([text, z.number()]).exactOptional(),
    /** For `fault`: there is no fault while one of these other fields has this value. */
    unless: z.record(z.string(), text).exactOptional(),
    /** For `status` and `fault`: the instance then rejects its clients, or their writes, although it answers. */
    rejectsClients: flag,
    /** For `status` and `fault`: another member of the group causes this, and the instance keeps its vote. */
    causedByPeer: flag,
    /** For `status` and `fault`: the operator's remedy, where a restart does not help. */
    remedy: text.exactOptional(),
    /** A primary's writes depend on replicas only while its answer has this field, with a value other than off or false. */
    synchronous: flag,
    /** For `member-role`: the role that each value means. Other values are ignored, so that another field can give it. */
    roles: z.record(z.string(), text).exactOptional(),
    /** For `connection`: the service that the instance connects to. */
    service: shortName.exactOptional(),
    /** For `info`: what the number counts, such as "VMs". The tree then shows it. */
    unit: text.exactOptional(),
    /** For `info` and `cluster-size`: the documented example value. */
    example: z.union([text, z.number()]).exactOptional(),
  });
export type BodyField = Shape<ReturnType<typeof fieldBlock>>;

/** Builds the schema of one consequence of a service's failure. */
export const impactBlock = ({ text, shortName, block }: ValueSchemas) =>
  block({
    severity: z.enum(['lost', 'degraded', 'works']),
    /** The documented text: "New VMs cannot start". */
    text,
    capabilities: z.array(shortName).default([]),
    /** The row holds for each node on which the service fails; without this, only if the service is lost everywhere. */
    perNode: flag,
    /** The row is typical of such software, and has not been confirmed for this cluster. */
    guess: flag,
    /** A noun for what every service that depends on this one is without, even if it keeps running: "configuration". */
    dependantsLose: text.exactOptional(),
  });

/** Builds the schema of something that makes a failure less severe. */
export const mitigationBlock = ({ text, shortName, block }: ValueSchemas) =>
  block({
    /** The documented text: "Token cache (TTL)". */
    text,
    /**
     * The mitigation helps while the `quorum` holds, while other `instances` work, or after the `loss` of all
     * instances.
     */
    when: z.enum(['quorum', 'instances', 'loss']).default('instances'),
    /** The capabilities that it helps; if absent, all that the service's failure affects. */
    capabilities: z.array(shortName).exactOptional(),
  });

/** Builds the schema of a quorum. Without a `member-role` field in the checks, each healthy member counts as a vote. */
export const quorumBlock = ({ text, shortName, block }: ValueSchemas) =>
  block({
    /** The check that reports the roles. */
    check: shortName.exactOptional(),
    documented: text.exactOptional(),
    /** The votes that are needed, where that is not more than half: 1 for a database with one writer. */
    votes: z.number().int().min(1).exactOptional(),
    /** Nothing reports who votes, or how many votes are needed. Such a quorum explains failures, but proves no action safe. */
    guess: flag,
  });

/** The three systemd relations that plasmatop uses, as lists of full unit names. */
const dependencyKeys = ({ unitName }: ValueSchemas) => {
  const units = z.array(unitName).default([]);
  return { after: units, requires: units, wants: units };
};

/** Returns the keys of a service that the loader does not convert. */
export const serviceKeys = (values: ValueSchemas) => {
  const { text, shortName, port, block } = values;
  return {
    name: shortName,
    /** The longer documented name, if there is one: "Identity and Access Management". */
    longName: text.exactOptional(),
    purpose: text.default(''),
    critical: block({ value: z.boolean(), reason: text.exactOptional() }).default({ value: false }),
    /** The documented `Type=`; the node's own is used where it is known. */
    type: unitType.exactOptional(),
    ...dependencyKeys(values),
    /** `name` is the documented purpose of the port: API, Raft, Gossip, VXLAN … */
    ports: z.array(block({ port, name: text, protocol: z.enum(['tcp', 'udp']).default('tcp') })).default([]),
    /** The service from whose start the expected start time counts. */
    startAfter: shortName.exactOptional(),
    backend: block({ service: shortName, stores: text }).exactOptional(),
    /** Present on services that work only while enough members do. */
    quorum: quorumBlock(values).exactOptional(),
    /**
     * How a write reaches the other instances. `async`: a primary acknowledges it before its replicas have it. `sync`:
     * all have it by then, or share their storage. If absent, `async` is assumed where members report roles but need no
     * majority.
     */
    replication: z.enum(['async', 'sync']).exactOptional(),
    /** The checks that cannot run, each as `REASON. Remedy: STEP`. They are listed as blind spots. */
    blindSpots: z.array(text).exactOptional(),
    /** The faults that no check of the service can find, whatever the operator does. The service's page lists them. */
    limitations: z.array(text).exactOptional(),
    /** The service belongs to the operating system. */
    system: flag,
    /** The service's unit only runs the Compose project of this name, and works only while that project does. */
    composeProject: text.exactOptional(),
    /** The service is a job and need not run: only its failure is a fault. */
    job: flag,
    /** For a job: an extra run does no harm, even after one that has failed halfway. */
    safeToRepeat: flag,
    /** Each instance can do the work of any other, and a restart loses no data. The default comes from `known/`. */
    interchangeable: flag,
    /** The folders that systemd erases at a stop hold nothing that must last. The default comes from `known/`. */
    onlyScratchFiles: flag,
    /**
     * The commands that take an instance out of its load balancer and put it back. They run on the node `on`, or else
     * on the instance's own. `{node}` and `{address}` stand for the instance's node.
     */
    drain: block({
      run: z.array(text).min(1),
      undo: z.array(text).min(1),
      on: text.exactOptional(),
    }).exactOptional(),
    impact: z.array(impactBlock(values)).default([]),
  };
};

/** Returns the keys of a first-boot step that the loader does not convert. */
export const stepKeys = (values: ValueSchemas) => ({
  name: values.shortName,
  title: values.text,
  unit: values.unitName,
  type: unitType.default('oneshot'),
  ...dependencyKeys(values),
  before: z.array(values.unitName).default([]),
  /** The tasks of the step, in the documented words. */
  tasks: z.array(values.text).default([]),
  /** The service whose cluster the step joins or sets up. */
  service: values.shortName.exactOptional(),
  /** The nodes on which the step runs. The default is those of its service or, without a service, all nodes. */
  nodes: z.array(values.text).min(1).exactOptional(),
  remainAfterExit: z.boolean().default(true),
  /** An extra run does no harm, whatever data and role the node has by then. */
  safeToRepeat: flag,
});

/** Returns the top-level keys that the loader does not convert. `step` is the schema of a first-boot step. */
export const topologyKeys = <Step>(values: ValueSchemas, step: z.ZodType<Step>) => {
  const { text, shortName, unitName, port, block } = values;
  const capability = block({
    id: shortName,
    title: text,
    /** Only operators use the capability, so it is mentioned only if users lose nothing. */
    forOperators: flag,
    /** The flow is the capability's request, so each service on the flow has a row that loses it. */
    flow: flag,
  });
  const hop = block({
    from: shortName,
    to: shortName,
    label: text,
    /** `call`: the sender waits for an answer ("Validate token"). `forward`: the request is handed on. */
    kind: z.enum(['forward', 'call']),
    /** The receiver's role in a forwarded request: "Auth check". */
    role: text.exactOptional(),
    /** For a call: the label of the arrow back: "Token store". */
    returns: text.exactOptional(),
    port: port.exactOptional(),
  });
  return {
    name: shortName,
    levels: z.array(block({ number: z.number().int(), title: text, description: text })).default([]),
    capabilities: z.array(capability).default([]),
    bootTargets: z
      .array(block({ unit: unitName, after: unitName.exactOptional(), tasks: z.array(text).default([]) }))
      .default([]),
    firstBoot: block({
      /** Unit names in order, from network-online.target to multi-user.target. */
      chain: z.array(unitName).default([]),
      steps: z.array(step).default([]),
      ready: block({ unit: unitName, title: text }),
    }).default({ chain: [], steps: [], ready: { unit: 'multi-user.target', title: 'Ready' } }),
    /** The name of the request in the flow, as it reads after "a": "create-VM request"; "request" if absent. */
    request: text.exactOptional(),
    /** Ends of the flow that are not watched, beside `client`. */
    external: z.array(block({ name: shortName, title: text })).exactOptional(),
    /** The arrows of the runtime data flow. Their ends are services, `client`, or names from `external`. */
    flow: z.array(hop).default([]),
  };
};

/** Builds the schema of a program's inspections. In their arguments, `{port}` stands for the service's port. */
export const inspectionsBlock = ({ text, block }: ValueSchemas) =>
  block({
    /** The account that runs them. */
    user: text,
    /** The id of the check that has the port, for a service whose checks use several ports. */
    check: text.exactOptional(),
    /** Prints the role of this instance, and how far its replicas are behind. */
    replication: z.array(text).exactOptional(),
    /** Prints the running queries, and what blocks them. */
    queries: z.array(text).exactOptional(),
  });
export type Inspections = Shape<ReturnType<typeof inspectionsBlock>>;
