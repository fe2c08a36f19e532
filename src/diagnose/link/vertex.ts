/** Defines the vertices of the causal graph. */

import type { InstanceState, ServiceState, StepState } from '../../model/cluster.ts';
import { instanceSubject, type Subject, serviceSubject, stepSubject } from '../../model/finding.ts';
import type { NodeName } from '../../model/inventory.ts';
import type { Detected } from '../detectors/detector.ts';

export type StepVertex = { readonly step: StepState; readonly node: NodeName };

/** An instance, a service, a boot step on one node, or a detection. */
export type Vertex = InstanceState | ServiceState | StepVertex | Detected;

export const isInstance = (vertex: Vertex): vertex is InstanceState => 'checks' in vertex;

export const isService = (vertex: Vertex): vertex is ServiceState => 'instances' in vertex;

export const isStepVertex = (vertex: Vertex): vertex is StepVertex => 'step' in vertex;

export const isDetection = (vertex: Vertex): vertex is Detected => 'detector' in vertex;

/** The subject that a vertex stands for; undefined for a detection. */
export const subjectOfVertex = (vertex: Vertex): Subject | undefined => {
  if (isInstance(vertex)) return instanceSubject(vertex);
  if (isService(vertex)) return serviceSubject(vertex.name);
  return isStepVertex(vertex) ? stepSubject(vertex.step, vertex.node) : undefined;
};
