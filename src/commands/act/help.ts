/** The section about targets in the help of `plasmatop restart` and the other verbs. Pure. */

import type { ActionTarget, Verb } from '../../model/action.ts';
import { verbs } from '../../model/actions/verbs.ts';
import type { Row } from '../command-line/command.ts';
import type { HelpSection } from '../command-line/help-text.ts';

const TARGETS: Readonly<Record<ActionTarget['kind'], readonly Row[]>> = {
  instance: [
    ['SERVICE@NODE', 'a service on one node; a unit name works too'],
    ['@TAG', 'in place of NODE: all nodes with this tag'],
    ['SERVICE', 'a service on all its nodes, or on those given with --node'],
  ],
  step: [['STEP@NODE', 'a first-boot step on one node; STEP alone: on all its nodes']],
  node: [['NODE', 'all services of a node']],
};

export const actHelp = (verb: Verb): readonly HelpSection[] => [
  {
    title: 'Targets',
    rows: verbs[verb].targets.flatMap((kind) => TARGETS[kind]),
    after:
      'It shows what would run and its effects, and asks. The default is no. A dangerous action also needs a name: ' +
      'type it, or give it with --confirm. --yes is not enough for it.',
  },
];
