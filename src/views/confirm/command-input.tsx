/** The input for the command line of an ad hoc command. */

import { nodeRanges } from '../../model/text/name-lists.ts';
import type { CommandLine } from '../../state/state.ts';
import { Panel, Row } from '../parts/boxes.tsx';
import { Cell, Label, TextInput } from '../parts/text.tsx';

export const commandInputTitle = ({ targets }: CommandLine): string =>
  `Run a command on ${nodeRanges(targets.map(({ node }) => node))}`;

export const CommandInput = ({ input }: { readonly input: CommandLine }) => (
  <Panel title={<Label tone="strong"> {commandInputTitle(input)} </Label>} marginX={1} paddingX={1}>
    <Row gap={1}>
      <Cell tone="key">$</Cell>
      <TextInput>{input.text}</TextInput>
    </Row>
  </Panel>
);
