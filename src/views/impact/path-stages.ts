/** Divides the path of a request into the stages that the impact view draws. */
import type { PathHop, RequestPath } from '../../diagnose/impact/request-path.ts';

/** A stage of the path: the hop that forwards the request, and the calls that its receiver makes. */
export type Stage = { readonly hop: PathHop; readonly calls: readonly (readonly PathHop[])[] };

/** The call, followed by the calls that its receiver makes in turn. */
const laterHops = (path: RequestPath, call: PathHop): readonly PathHop[] => {
  const stages = path.hops.filter((one) => one.hop.kind === 'forward').map((one) => one.hop.to);
  const next = path.hops.filter((one) => one.hop.kind === 'call' && one.hop.from === call.hop.to);
  return stages.includes(call.hop.to) ? [call] : [call, ...next];
};

export const pathStages = (path: RequestPath): readonly Stage[] =>
  path.hops
    .filter((one) => one.hop.kind === 'forward')
    .map((hop) => ({
      hop,
      calls: path.hops
        .filter((one) => one.hop.kind === 'call' && one.hop.from === hop.hop.to)
        .map((call) => laterHops(path, call)),
    }));
