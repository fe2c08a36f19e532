/** Shows how a service's health is checked: the request of each check, and the response that it expects. */

import { Fragment } from 'react';
import type { BodyField } from '../../model/checks/check-kind.ts';
import { checkKindOf, fieldsOf, isHttp } from '../../model/checks/kinds.ts';
import { sentenceList } from '../../model/text/phrases.ts';
import type { CheckSpec, Service } from '../../model/topology.ts';
import { Field, Section } from '../parts/page.tsx';
import { fieldLabel } from './check-section.tsx';
import { ItemsField } from './fields.tsx';

/** "status: healthy", "vms_running: e.g. 42". Empty for a field without a documented value, and for signs of faults. */
const fieldItems = (field: BodyField): readonly string[] => {
  const { role, equals, oneOf, example } = field;
  const value =
    equals ?? (oneOf && sentenceList(oneOf, 'or')) ?? (example === undefined ? '' : `e.g. ${example}`);
  return role === 'fault' || value === '' ? [] : [`${fieldLabel(field)}: ${value}`];
};

/** What the protocol itself must report. */
const outcomeItems = (check: CheckSpec): readonly string[] => {
  if (isHttp(check)) return [`HTTP ${sentenceList(check.status.map(String), 'or')}`];
  if (check.kind === 'command') return [`exit ${sentenceList(check.exit.map(String), 'or')}`];
  if (check.kind === 'dns') return [check.rcode ?? `${check.address} (${check.type} record)`];
  // The other kinds either have rules for their body, or always give the same answer.
  const { responseText, healthyResponse } = checkKindOf(check);
  return 'fields' in check ? [] : [responseText(healthyResponse(check, { memberRole: 'leader', size: 1 }))];
};

const expectedItems = (check: CheckSpec): readonly string[] => [
  ...outcomeItems(check),
  ...('text' in check && check.text ? [`the text "${check.text}"`] : []),
  ...('matches' in check && check.matches ? [`a match of ${check.matches}`] : []),
  ...('fails' in check && check.fails ? [`no match of ${check.fails}`] : []),
  ...('samples' in check && check.samples ? [`${check.samples.name}: ${check.samples.equals}`] : []),
  ...new Set(fieldsOf(check).flatMap(fieldItems)),
];

/** Lists each check's request and expected response, with "host" in place of a node's address. */
export const EndpointsSection = ({ service: { checks } }: { readonly service: Service }) =>
  checks.length > 0 && (
    <Section title={checks.length === 1 ? 'Health check' : 'Health checks'}>
      {checks.map((check) => (
        <Fragment key={check.id}>
          <Field label="request">
            {checkKindOf(check).request(
              check,
              check.host?.replace('{address}', 'host') ?? 'host',
              check.port,
            )}
          </Field>
          <ItemsField label="expects" items={expectedItems(check)} />
        </Fragment>
      ))}
    </Section>
  );
