import type { Cascade, StoppedUnit } from '../../diagnose/what-if/model.ts';
import type { Theme } from '../../hooks/screen/theme.ts';

type CascadeRow = { readonly unit: StoppedUnit; readonly prefix: string };

/** Each unit once, below the unit that it requires, in the order of their start. */
export const cascadeRows = (
  stops: readonly StoppedUnit[],
  { branch }: Theme['symbols'],
): readonly CascadeRow[] => {
  const started = stops.toReversed();
  const drawn = new Set<string>();
  const draw = (under: string | undefined, above: string): CascadeRow[] => {
    const here = started.filter((unit) => unit.under === under);
    return here.flatMap((unit, index) => {
      // Units that require each other in a circle are drawn where the circle was entered.
      if (drawn.has(unit.unit)) return [];
      drawn.add(unit.unit);
      const isLast = index === here.length - 1;
      const own = under === undefined ? '' : `${above}${isLast ? branch.end : branch.tee} `;
      const below = under === undefined ? '' : `${above}${isLast ? ' ' : branch.down} `;
      return [{ unit, prefix: own }, ...draw(unit.unit, below)];
    });
  };
  const rows = draw(undefined, '');
  const rest = started.filter((unit) => !drawn.has(unit.unit));
  return [...rows, ...rest.map((unit) => ({ unit, prefix: '' }))];
};

export const stopNote = ({ kind, from }: StoppedUnit): string => {
  switch (from) {
    case 'runs':
      return kind === 'step' ? 'first-boot step' : '';
    case 'coming':
      return 'starting now';
    case 'unseen':
      return 'no data';
    default:
      return from satisfies never;
  }
};

type Alike = { readonly cascade: Cascade; readonly nodes: readonly string[] };

/** Combines nodes on which exactly the same happens. */
export const alikeCascades = (cascades: readonly Cascade[]): readonly Alike[] => {
  const groups = new Map<string, Alike>();
  for (const cascade of cascades) {
    const key = JSON.stringify({ ...cascade, node: '' });
    const known = groups.get(key);
    groups.set(key, { cascade, nodes: [...(known?.nodes ?? []), cascade.node] });
  }
  return [...groups.values()];
};
