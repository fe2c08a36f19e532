/** Interprets a health answer: its fields, compared with the topology, and its certificate. */
import type { BodyField, JsonScalar } from '../model/checks/check-kind.ts';
import { fieldsOf, kindOf, valuesOf } from '../model/checks/kinds.ts';
import type { RaftRole } from '../model/cluster.ts';
import type { Certificate, ProbeFailureKind, ProbeResult } from '../model/observation.ts';
import type { AnswerFlaw, Reason, ReasonOf } from '../model/reason.ts';
import type { CheckSpec, ServiceName } from '../model/topology.ts';
import { INACTIVE, raftRole } from '../model/votes.ts';

type Failure = Extract<ProbeResult, { readonly ok: false }>['failure'];

export type AnswerVerdict = {
  /** The fault, or a remark about a healthy service; usually undefined. */
  readonly reason?: ReasonOf<'answer' | 'no-field'>;
  /** The services that the answer reports as disconnected. */
  readonly brokenLinks: readonly ServiceName[];
  readonly raft?: RaftRole;
  readonly clusterSize?: number;
};

/** Whether the service answered, but not as expected. All other kinds of failure count towards down. */
export const isAnswer = (kind: ProbeFailureKind | undefined): boolean => kind === 'status' || kind === 'body';

/** Whether no answer came at all. The remaining kinds have a specific cause, such as a certificate. */
export const isSilence = (kind: ProbeFailureKind): boolean =>
  kind === 'timeout' || kind === 'refused' || kind === 'unreachable' || kind === 'dns' || kind === 'hung';

/** Whether the service answers, but not on a new connection from this host. */
export const isShutOut = (kind: string | undefined): boolean => kind === 'only-old' || kind === 'only-local';

/** Why a poll brought no answer. `readAnswer` reads wrong answers. */
export const failureReason = ({ kind, detail }: Failure): Reason => {
  switch (kind) {
    case 'timeout':
    case 'refused':
    case 'unreachable':
    case 'dns':
      return { kind: 'no-answer', failure: kind };
    case 'only-old':
    case 'only-local':
      return { kind: 'shut-out', failure: kind };
    case 'hung':
      return { kind: 'no-answer', failure: 'timeout' };
    case 'tls-expired':
    case 'tls-untrusted':
    case 'tls-name':
      return { kind: 'certificate', failure: kind };
    case 'protocol':
    case 'too-large':
    case 'no-tls':
    case 'ssh':
    case 'unread':
    case 'not-run':
    case 'unasked':
      return { kind: 'bad-answer', failure: kind, detail };
    case 'status':
    case 'body':
      return { kind: 'answer', flaws: [], detail };
  }
};

const isExpected = (field: BodyField, value: JsonScalar): boolean =>
  field.equals !== undefined
    ? String(value) === field.equals
    : field.oneOf === undefined || field.oneOf.includes(String(value));

/** Whether the answer shows the fault that this field stands for. */
export const hasFault = (field: BodyField, json: Readonly<Record<string, JsonScalar>>): boolean => {
  const { name, atLeast, unless = {} } = field;
  const value = Object.hasOwn(json, name) ? json[name] : undefined;
  if (value === undefined || !isExpected(field, value)) return false;
  if (Object.entries(unless).some(([other, exempting]) => String(json[other] ?? false) === exempting))
    return false;
  return (
    atLeast === undefined || Number(value) >= Number(typeof atLeast === 'string' ? json[atLeast] : atLeast)
  );
};

/** The topology's description of a fault. */
const faultDetailsOf = ({ otherwise, means = otherwise, refuses, byPeer, remedy }: BodyField) => ({
  ...(means !== undefined && { means }),
  ...(refuses && { refuses }),
  ...(byPeer && { byPeer }),
  ...(remedy !== undefined && { remedy }),
});

/** Whether the topology accepts a member in this role; without a list, every role but `removed`. */
const isWantedRole = ({ oneOf }: BodyField, role: RaftRole): boolean =>
  oneOf === undefined ? role !== 'removed' : oneOf.some((word) => raftRole(word) === role);

const isWord = (value: string): boolean => !/^(?:true|false|[\d.+-]*)$/u.test(value);

/** Maps a reported value to a role name through the field's `roles`; undefined if they do not list the value. */
const roleWord = ({ roles }: BodyField, answered: string): string | undefined => {
  if (roles === undefined) return answered;
  return Object.hasOwn(roles, answered) ? roles[answered] : undefined;
};

const readFields = (
  fields: readonly BodyField[],
  json: Readonly<Record<string, JsonScalar>>,
): Omit<AnswerVerdict, 'reason'> & { readonly flaws: readonly AnswerFlaw[]; readonly missing?: string } => {
  const flaws: AnswerFlaw[] = [];
  const brokenLinks: ServiceName[] = [];
  let missing: string | undefined;
  let raft: RaftRole | undefined;
  let clusterSize: number | undefined;
  let statusFlaw: AnswerFlaw | undefined;
  let isInactive = false;

  for (const field of fields) {
    const value = Object.hasOwn(json, field.name) ? json[field.name] : undefined;
    switch (field.role) {
      case 'status':
        // An answer without the field still proves that the service runs: it is mentioned, but is not a failure.
        if (value === undefined) missing = field.name;
        else if (!isExpected(field, value)) {
          const answered = String(value);
          const isNamed = fields.filter(({ role }) => role === 'status').length > 1 || !isWord(answered);
          statusFlaw = {
            kind: 'status',
            value: answered,
            ...(isNamed && { field: field.name }),
            ...faultDetailsOf(field),
          };
        }
        break;
      case 'fault':
        // The value is left out of the flaw, because it may differ in each answer.
        if (hasFault(field, json))
          statusFlaw = { kind: 'status', value: 'reported', field: field.name, ...faultDetailsOf(field) };
        break;
      case 'link':
        if (value === undefined || isExpected(field, value)) break;
        flaws.push({ kind: 'link', field: field.name, value: String(value) });
        if (field.service !== undefined) brokenLinks.push(field.service);
        break;
      case 'raft': {
        const answered = value === undefined ? undefined : String(value);
        const reported = answered === undefined ? undefined : roleWord(field, answered);
        // An earlier field has given the role, or a later one may.
        if (raft !== undefined || isInactive || (field.roles !== undefined && reported === undefined)) break;
        if (reported?.toLowerCase() === INACTIVE) {
          isInactive = true;
          // A status field may say why.
          statusFlaw ??= { kind: 'status', value: INACTIVE };
          break;
        }
        const role = reported === undefined ? undefined : raftRole(reported);
        if (reported === undefined) flaws.push({ kind: 'no-role', field: field.name });
        else if (role === 'candidate') {
          flaws.unshift({ kind: 'no-leader', ...(typeof json.term === 'number' && { term: json.term }) });
        } else if (role === undefined || !isWantedRole(field, role)) {
          flaws.push({ kind: 'role', field: field.name, value: reported });
        }
        if (role !== undefined) raft = role;
        break;
      }
      case 'cluster-size':
        if (typeof value === 'number') clusterSize = value;
        break;
      // Only a comparison with the other members gives these a meaning: see health/judge-services.ts.
      case 'position':
      case 'replicas':
      case 'replication-id':
      case 'info':
        break;
      default:
        return field.role satisfies never;
    }
  }
  // "degraded" adds nothing to "no leader" or "database disconnected", so it is reported only when it stands alone.
  if (statusFlaw !== undefined && flaws.length === 0) flaws.push(statusFlaw);
  return { flaws, brokenLinks, missing, raft, clusterSize };
};

const verdictOf = (spec: CheckSpec, result: ProbeResult): AnswerVerdict => {
  const { answer } = result;
  const values = valuesOf(answer);
  const { flaws, missing, ...rest } = readFields(values === undefined ? [] : fieldsOf(spec), values ?? {});
  if (result.ok && flaws.length === 0)
    return missing === undefined ? rest : { ...rest, reason: { kind: 'no-field', field: missing } };
  const quoted = answer?.kind === 'http' && answer.quote !== undefined && { quote: answer.quote };
  if (result.ok) return { ...rest, reason: { kind: 'answer', flaws, ...quoted } };
  const { kind, detail } = result.failure;
  // A status that the check accepts can still fail by comparison with the one before.
  const status = kind === 'status' && answer?.kind === 'http' ? String(answer.status) : undefined;
  const code = (answer && kindOf(spec).errorCode?.(answer, spec)) ?? status;
  // A PostgreSQL check fails with `status` only for errors that reject all clients, not only our user.
  const refusal = { kind: 'status', value: 'refuses', means: detail, refuses: true } as const;
  const ofStatus = spec.kind === 'postgresql' ? [refusal] : flaws;
  const why = { flaws: kind === 'status' ? ofStatus : [], code, detail, ...quoted };
  return { ...rest, reason: { kind: 'answer', ...why } };
};

/** Caches verdicts, because each stage from the prober to the recording reads the same answer object. */
const readAnswers = new WeakMap<object, { readonly spec: CheckSpec; readonly verdict: AnswerVerdict }>();

/**
 * Reads a poll that brought an answer, expected or not. A 503 with a JSON body is read like a 200, because the body
 * says why.
 */
export const readAnswer = (spec: CheckSpec, result: ProbeResult): AnswerVerdict => {
  if (!result.ok || result.answer === undefined) return verdictOf(spec, result);
  const known = readAnswers.get(result.answer);
  if (known?.spec === spec) return known.verdict;
  const verdict = verdictOf(spec, result);
  readAnswers.set(result.answer, { spec, verdict });
  return verdict;
};

/** The status fault in a reason. For an instance with several failing checks, the first check counts. */
export const namedFault = (
  reason: Reason | undefined,
): Extract<AnswerFlaw, { kind: 'status' }> | undefined => {
  if (reason?.kind === 'checks') return namedFault(reason.first?.because);
  return reason?.kind === 'answer' ? reason.flaws.find((flaw) => flaw.kind === 'status') : undefined;
};

/** Whether the instance's fault is caused by another member of its group. */
export const suffersForPeer = ({ reason }: { readonly reason?: Reason | undefined }): boolean =>
  (reason?.kind === 'inside' ? reason.fault : namedFault(reason))?.byPeer === true;

/** Equal for the same certificate wherever it is seen; undefined when only its names are known. */
export const certificateKey = ({ fingerprint, serial, issuer }: Certificate): string | undefined =>
  fingerprint ?? (serial === undefined ? undefined : `${serial} ${issuer}`);

/** The names that the certificate is valid for: those that it lists, or else its common name. */
export const certificateNames = ({ names, subject }: Certificate): readonly string[] => {
  if (names.length > 0) return names;
  const common = /^CN=([^,]+)/u.exec(subject)?.[1];
  return common === undefined ? [] : [common];
};
