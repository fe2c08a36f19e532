/**
 * Interprets the response to a health check. The topology lists the fields of the response body and what each one
 * means, such as a status or a member role. This file derives the faults from them, and classifies failed checks. Pure.
 */
import type { BodyField, JsonScalar } from '../model/checks/check-kind.ts';
import { checkKindOf, fieldsOf, responseValues } from '../model/checks/kinds.ts';
import type { MemberRole } from '../model/cluster.ts';
import type { Certificate, ProbeFailureKind, ProbeResult } from '../model/observation.ts';
import type { Reason, ReasonOf, ResponseDefect } from '../model/reason.ts';
import type { CheckSpec, ServiceName } from '../model/topology.ts';
import { INACTIVE_ROLE, parseMemberRole } from '../model/votes.ts';

type Failure = Extract<ProbeResult, { readonly ok: false }>['failure'];

export type ResponseVerdict = {
  /** The fault, or a note about a healthy service; usually undefined. */
  readonly reason?: ReasonOf<'response' | 'no-field'>;
  /** The services that the response reports as disconnected. */
  readonly disconnectedServices: readonly ServiceName[];
  readonly memberRole?: MemberRole;
  readonly clusterSize?: number;
};

/** Whether the service answered, but not as expected. All other kinds of failure count towards down. */
export const isWrongResponse = (kind: ProbeFailureKind | undefined): boolean =>
  kind === 'status' || kind === 'body';

/** Whether no response came at all. The remaining kinds have a specific cause, such as a certificate. */
export const isNoResponse = (kind: ProbeFailureKind): boolean =>
  kind === 'timeout' || kind === 'refused' || kind === 'unreachable' || kind === 'dns' || kind === 'hung';

/** Whether the service answers, but not on a new connection from this host. */
export const isRejectingConnections = (kind: string | undefined): boolean =>
  kind === 'new-connections-fail' || kind === 'remote-connections-fail';

/**
 * Converts the failure of a check to the reason for a verdict. `interpretResponse` gives the details of a wrong
 * response.
 */
export const failureReason = ({ kind, detail, isEarly }: Failure): Reason => {
  switch (kind) {
    case 'timeout':
    case 'refused':
    case 'unreachable':
    case 'dns':
      return { kind: 'no-answer', failure: kind };
    case 'new-connections-fail':
    case 'remote-connections-fail':
      return { kind: 'connections-rejected', failure: kind };
    case 'hung':
      return { kind: 'no-answer', failure: 'timeout' };
    case 'tls-expired':
    case 'tls-untrusted':
    case 'tls-name':
      return { kind: 'certificate', failure: kind, ...(isEarly && { isEarly }) };
    case 'protocol':
    case 'too-large':
    case 'no-tls':
    case 'ssh':
    case 'internal-error':
    case 'not-run':
    case 'not-sent':
      return { kind: 'invalid-response', failure: kind, detail };
    case 'status':
    case 'body':
      return { kind: 'response', defects: [], detail };
  }
};

const isExpected = (field: BodyField, value: JsonScalar): boolean =>
  field.equals !== undefined
    ? String(value) === field.equals
    : field.oneOf === undefined || field.oneOf.includes(String(value));

/** Whether the response shows the fault that this field stands for. */
export const hasFault = (field: BodyField, json: Readonly<Record<string, JsonScalar>>): boolean => {
  const { name, atLeast, unless = {} } = field;
  const value = Object.hasOwn(json, name) ? json[name] : undefined;
  if (value === undefined || !isExpected(field, value)) return false;
  if (
    Object.entries(unless).some(
      ([otherField, exemptValue]) => String(json[otherField] ?? false) === exemptValue,
    )
  )
    return false;
  return (
    atLeast === undefined || Number(value) >= Number(typeof atLeast === 'string' ? json[atLeast] : atLeast)
  );
};

/** The topology's description of a fault. */
const faultDetailsOf = ({ message, rejectsClients, causedByPeer, remedy }: BodyField) => ({
  ...(message !== undefined && { message }),
  ...(rejectsClients && { rejectsClients }),
  ...(causedByPeer && { causedByPeer }),
  ...(remedy !== undefined && { remedy }),
});

/** Whether the topology accepts a member in this role; without a list, every role but `removed`. */
const isAcceptedRole = ({ oneOf }: BodyField, role: MemberRole): boolean =>
  oneOf === undefined ? role !== 'removed' : oneOf.some((name) => parseMemberRole(name) === role);

/** Whether the value means something without the name of its field, unlike a number or a boolean. */
const isSelfExplanatory = (value: string): boolean => !/^(?:true|false|[\d.+-]*)$/u.test(value);

/** Maps a reported value to a role name through the field's `roles`; undefined if they do not list the value. */
const roleNameOf = ({ roles }: BodyField, value: string): string | undefined => {
  if (roles === undefined) return value;
  return Object.hasOwn(roles, value) ? roles[value] : undefined;
};

type JsonBody = Readonly<Record<string, JsonScalar>>;

type StatusFault = Extract<ResponseDefect, { kind: 'status' }>;

/** What the fields of one response have shown so far. Each `read…Field` function adds to it. */
type BodyReading = {
  readonly faults: ResponseDefect[];
  readonly disconnectedServices: ServiceName[];
  /** The fault in the overall status, which is less specific than `faults`. */
  statusFault?: StatusFault;
  missingStatusField?: string;
  memberRole?: MemberRole;
  /** The member reports that it is inactive, and so has no role. */
  isInactive: boolean;
  clusterSize?: number;
};

const readStatusField = (
  reading: BodyReading,
  field: BodyField,
  value: JsonScalar | undefined,
  allFields: readonly BodyField[],
): void => {
  if (value === undefined) {
    // A response without the field still proves that the service runs: it is mentioned, but is not a failure.
    reading.missingStatusField = field.name;
    return;
  }
  if (isExpected(field, value)) return;
  const status = String(value);
  const needsFieldName =
    allFields.filter(({ role }) => role === 'status').length > 1 || !isSelfExplanatory(status);
  const isWarning = field.warning?.includes(status) === true;
  // A warning does not hide an error.
  if (isWarning && reading.statusFault !== undefined) return;
  reading.statusFault = {
    kind: 'status',
    value: status,
    ...(needsFieldName && { field: field.name }),
    ...faultDetailsOf(isWarning ? { ...field, rejectsClients: false } : field),
    ...(isWarning && { isWarning }),
  };
};

const readFaultField = (reading: BodyReading, field: BodyField, json: JsonBody): void => {
  if (!hasFault(field, json)) return;
  // The value is left out of the fault, because it may differ in each response.
  reading.statusFault = { kind: 'status', value: 'reported', field: field.name, ...faultDetailsOf(field) };
};

/** Reads a field that reports whether the service is connected to one of its dependencies. */
const readDependencyField = (reading: BodyReading, field: BodyField, value: JsonScalar | undefined): void => {
  if (value === undefined || isExpected(field, value)) return;
  reading.faults.push({ kind: 'connection', field: field.name, value: String(value) });
  if (field.service !== undefined) reading.disconnectedServices.push(field.service);
};

/** Reads the member's role in its group. The first field that gives a role decides. */
const readRoleField = (
  reading: BodyReading,
  field: BodyField,
  value: JsonScalar | undefined,
  json: JsonBody,
): void => {
  if (reading.memberRole !== undefined || reading.isInactive) return;
  const roleName = value === undefined ? undefined : roleNameOf(field, String(value));
  if (roleName === undefined) {
    // A field with `roles` covers only some of the roles, so a later field may still give one.
    if (field.roles === undefined) reading.faults.push({ kind: 'no-role', field: field.name });
    return;
  }
  if (roleName.toLowerCase() === INACTIVE_ROLE) {
    reading.isInactive = true;
    // A status field may give the reason.
    reading.statusFault ??= { kind: 'status', value: INACTIVE_ROLE };
    return;
  }
  const role = parseMemberRole(roleName);
  reading.memberRole = role;
  if (role === 'candidate') {
    reading.faults.unshift({ kind: 'no-leader', ...(typeof json.term === 'number' && { term: json.term }) });
  } else if (role === undefined || !isAcceptedRole(field, role)) {
    reading.faults.push({ kind: 'role', field: field.name, value: roleName });
  }
};

/** Adds the program's own explanation to a fault. */
const withOwnReason = (fault: StatusFault, fields: readonly BodyField[], json: JsonBody): StatusFault => {
  const [reason] = fields.flatMap(
    ({ name, role }) => (role === 'reason' && Object.hasOwn(json, name) && json[name]) || [],
  );
  return reason === undefined
    ? fault
    : { ...fault, message: [fault.message ?? [], reason].flat().join(': ') };
};

const readFields = (fields: readonly BodyField[], json: JsonBody): BodyReading => {
  const reading: BodyReading = { faults: [], disconnectedServices: [], isInactive: false };
  for (const field of fields) {
    const value = Object.hasOwn(json, field.name) ? json[field.name] : undefined;
    switch (field.role) {
      case 'status':
        readStatusField(reading, field, value, fields);
        break;
      case 'fault':
        readFaultField(reading, field, json);
        break;
      case 'connection':
        readDependencyField(reading, field, value);
        break;
      case 'member-role':
        readRoleField(reading, field, value, json);
        break;
      case 'cluster-size':
        if (typeof value === 'number') reading.clusterSize = value;
        break;
      // These have a meaning only in comparison with the other members, which is part of the service's health.
      case 'position':
      case 'replicas':
      case 'replication-id':
      case 'cluster-id':
      case 'members':
      case 'primary-host':
      case 'primary-port':
      case 'no-takeover':
      case 'reason':
      case 'info':
        break;
      default:
        return field.role satisfies never;
    }
  }
  // "degraded" adds nothing to "no leader" or "database disconnected", so it is reported only when it stands alone.
  if (reading.statusFault !== undefined && reading.faults.length === 0)
    reading.faults.push(withOwnReason(reading.statusFault, fields, json));
  return reading;
};

const verdictOf = (spec: CheckSpec, result: ProbeResult): ResponseVerdict => {
  const { response } = result;
  const values = responseValues(response);
  const { faults, missingStatusField, disconnectedServices, memberRole, clusterSize } = readFields(
    values === undefined ? [] : fieldsOf(spec),
    values ?? {},
  );
  const reportedState: ResponseVerdict = { disconnectedServices, memberRole, clusterSize };
  if (result.ok && faults.length === 0)
    return missingStatusField === undefined
      ? reportedState
      : { ...reportedState, reason: { kind: 'no-field', field: missingStatusField } };
  const quoteField = response?.kind === 'http' && response.quote !== undefined && { quote: response.quote };
  if (result.ok) return { ...reportedState, reason: { kind: 'response', defects: faults, ...quoteField } };
  const { kind, detail } = result.failure;
  // A status that the check accepts can still fail by comparison with the one before.
  const status = kind === 'status' && response?.kind === 'http' ? String(response.status) : undefined;
  const code = (response && checkKindOf(spec).errorCode?.(response, spec)) ?? status;
  // A PostgreSQL check fails with `status` only for errors that reject all clients, not only our user.
  const refusal = { kind: 'status', value: 'refuses', message: detail, rejectsClients: true } as const;
  const statusFaults = spec.kind === 'postgresql' ? [refusal] : faults;
  return {
    ...reportedState,
    reason: { kind: 'response', defects: kind === 'status' ? statusFaults : [], code, detail, ...quoteField },
  };
};

/** Caches verdicts, because each stage from the prober to the recording reads the same response object. */
const verdictCache = new WeakMap<object, { readonly spec: CheckSpec; readonly verdict: ResponseVerdict }>();

/**
 * Reads a poll that brought a response, expected or not. A 503 with a JSON body is read like a 200, because the body
 * says why.
 */
export const interpretResponse = (spec: CheckSpec, result: ProbeResult): ResponseVerdict => {
  if (!result.ok || result.response === undefined) return verdictOf(spec, result);
  const cached = verdictCache.get(result.response);
  if (cached?.spec === spec) return cached.verdict;
  const verdict = verdictOf(spec, result);
  verdictCache.set(result.response, { spec, verdict });
  return verdict;
};

/** The status fault in a reason. For an instance with several failing checks, the first check counts. */
export const statusFaultOf = (reason: Reason | undefined): StatusFault | undefined => {
  if (reason?.kind === 'checks') return statusFaultOf(reason.first?.because);
  return reason?.kind === 'response' ? reason.defects.find((fault) => fault.kind === 'status') : undefined;
};

/** Whether the instance's fault is caused by another member of its group. */
export const isCausedByPeer = ({ reason }: { readonly reason?: Reason | undefined }): boolean =>
  (reason?.kind === 'internal-fault' ? reason.fault : statusFaultOf(reason))?.causedByPeer === true;

/** Equal for the same certificate wherever it is seen; undefined when only its names are known. */
export const certificateKey = ({ fingerprint, serial, issuer }: Certificate): string | undefined =>
  fingerprint ?? (serial === undefined ? undefined : `${serial} ${issuer}`);

/** The names that the certificate is valid for: those that it lists, or else its common name. */
export const certificateNames = ({ names, subject }: Certificate): readonly string[] => {
  if (names.length > 0) return names;
  const commonName = /^CN=([^,]+)/u.exec(subject)?.[1];
  return commonName === undefined ? [] : [commonName];
};
