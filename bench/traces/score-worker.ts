/** A worker thread of `scoreInParallel`. It answers each request with the outcome of that trace. */
import { parentPort } from 'node:worker_threads';
import { readTrace } from './files.ts';
import type { Trace } from './format.ts';
import { type Result, storyLines } from './report.ts';
import { scoreTrace } from './score.ts';
import { createScreenCheck } from './screen-rules.ts';

export type Request = { readonly name: string; readonly wantsStory: boolean };

export type Scored = {
  readonly result: Result;
  /** The rules of the screen that a frame has broken. */
  readonly brokenRules: readonly string[];
  /** The course of the headlines; empty unless it was requested. */
  readonly story: readonly string[];
};

export type Outcome = Scored | { readonly whyUnreadable: string };

const scored = ({ name, wantsStory }: Request, trace: Trace): Scored => {
  const { timeline, truth } = trace;
  const screen = createScreenCheck();
  const { seconds, score } = scoreTrace(trace, screen.check);
  const title = `${truth.diagnosis} (load ${timeline.load} for each core)`;
  return {
    result: { name, score, isIncident: truth.causes.length > 0 },
    brokenRules: screen.brokenRules(),
    story: wantsStory ? [title, ...storyLines(seconds, timeline), ''] : [],
  };
};

const outcomeOf = (request: Request): Outcome => {
  let trace: Trace;
  try {
    trace = readTrace(request.name);
  } catch (error) {
    return { whyUnreadable: (error as Error).message };
  }
  return scored(request, trace);
};

parentPort?.on('message', (request: Request) => parentPort?.postMessage(outcomeOf(request)));
