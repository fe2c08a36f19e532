/** Computes what a health endpoint answers from the state of the world. */
import type { BodyField } from '../../model/checks/check-kind.ts';
import { fieldsOf, kindOf } from '../../model/checks/kinds.ts';
import type { CheckSpec, ServiceName } from '../../model/topology.ts';
import type { RaftRole } from './raft.ts';

/** What one instance knows of itself and of the services it is linked to. */
export type InstanceView = {
  readonly raft?: {
    readonly joined: boolean;
    readonly role: RaftRole;
    readonly size: number;
    readonly term: number;
  };
  readonly linked: (service: ServiceName) => boolean;
  /** What it reports now in a field that is documented with this number. */
  readonly count: (field: string, example: number) => number;
};

export type HealthAnswer = { readonly status: number; readonly contentType: string; readonly body: string };

type Complaint = { readonly status: string; readonly error: string };

const complaint = (fields: readonly BodyField[], view: InstanceView): Complaint | undefined => {
  if (view.raft !== undefined && !view.raft.joined) return { status: 'joining', error: 'not a member yet' };
  if (view.raft?.role === 'candidate') return { status: 'degraded', error: 'no leader' };
  const cut = fields.find(
    (field) => field.role === 'link' && field.service !== undefined && !view.linked(field.service),
  );
  return cut === undefined ? undefined : { status: 'degraded', error: `${cut.name} disconnected` };
};

/** The documented answer with the instance's own numbers if nothing is wrong, else 503 with the same fields and the error. */
export const healthAnswer = (spec: CheckSpec, view: InstanceView): HealthAnswer => {
  const { raft } = view;
  const member = { raft: raft?.role ?? 'follower', size: raft?.size ?? 1 };
  const answer = kindOf(spec).healthyAnswer(spec, member);
  const text = 'text/plain; charset=utf-8';
  if (answer.kind !== 'http') return { status: 404, contentType: text, body: 'not found' };
  const { status, body, json } = answer;
  if (json === undefined) return { status, contentType: text, body };
  const contentType = 'application/json';
  const fields = fieldsOf(spec);
  const wrong = complaint(fields, view);
  const counts = fields.flatMap(({ name, role, example }) =>
    role === 'info' && typeof example === 'number' ? [[name, view.count(name, example)]] : [],
  );
  const healthy = { ...json, ...Object.fromEntries(counts) };
  if (wrong === undefined) return { status, contentType, body: JSON.stringify(healthy) };
  const changes = fields.flatMap(({ name, role, service }) => {
    if (role === 'status') return [[name, wrong.status]];
    return role === 'link' && service !== undefined && !view.linked(service) ? [[name, 'disconnected']] : [];
  });
  const term = raft && { term: raft.term };
  const all = { ...healthy, ...Object.fromEntries(changes), error: wrong.error, ...term };
  return { status: 503, contentType, body: JSON.stringify(all) };
};
