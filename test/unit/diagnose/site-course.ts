/** Lets time pass on the web site of web-site.ts, with units that are stopped and checks that fail. */
import { siteWorldWith } from './web-site.ts';
import {
  afterPolls,
  type CheckResponder,
  evaluateWorld,
  failingProbe,
  makeUnit,
  type World,
  withSnapshot,
} from './world.ts';

export const pagesFail: CheckResponder = ({ service }, atMs) =>
  service === 'web' ? failingProbe(atMs, 'timeout') : undefined;

/** Polls every two seconds. The units in `stopped` are inactive and refuse connections. */
export const pollSite = (
  start: World,
  seconds: number,
  stopped: readonly string[],
  responder?: CheckResponder,
): World => {
  const units = ['database', 'pooler', 'app', 'web', 'proxy'].map((name) =>
    makeUnit(name, stopped.includes(name) ? { active: 'inactive', sub: 'dead' } : {}),
  );
  let world = start;
  for (let elapsed = 0; elapsed < seconds; elapsed += 2) {
    for (const node of ['node01', 'node02']) world = withSnapshot(world, node, units);
    world = afterPolls(world, 1, (target, atMs) =>
      stopped.includes(target.service) ? failingProbe(atMs, 'refused') : responder?.(target, atMs),
    );
  }
  return world;
};

export const healthySite = pollSite(siteWorldWith([]), 120, []);

export const sentenceOf = (world: World): string => evaluateWorld(world).headline.sentence;
