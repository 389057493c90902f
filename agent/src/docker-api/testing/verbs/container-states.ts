import { buildTar } from '@skep/oci/testing';

import { CLIENT_ERROR, create, inspect, untilField } from './container-steps.ts';
import type { Difference, Scenario } from './scenario.ts';
import type { ObservedRequest, VerbSession } from './session.ts';

const STATES = ['missing', 'created', 'running', 'paused', 'exited'] as const;
type State = (typeof STATES)[number];

/** `@` is replaced with the container's path. */
const REQUESTS: Readonly<Record<string, ObservedRequest>> = {
  'GET @/json': {
    select: ['State.Running', 'State.Paused', 'State.ExitCode', 'State.FinishedAt', 'RestartCount'],
  },
  'GET @/top': { select: ['Titles', 'Processes.length'] },
  'GET @/logs?stdout=1': {},
  'GET @/changes': { select: ({ json }) => json ?? [] },
  'GET @/export': {},
  'GET @/stats?stream=0&one-shot=1': { select: ['pids_stats.current'] },
  'HEAD @/archive?path=/etc': {},
  'GET @/archive?path=/etc/passwd': {},
  'PUT @/archive?path=/tmp': { body: buildTar([{ path: 'file', type: 'file' }]) },
  'POST @/attach?logs=1&stdout=1': { ignoreMessage: true },
  'POST @/resize?h=10&w=20': {},
  'POST @/exec': { body: { Cmd: ['true'] }, ignoreMessage: true },
  'POST @/update': { body: { CpuShares: 512 }, select: ['Warnings'] },
  'POST @/rename?name=subject': {},
  'POST @/kill?signal=BAD': { ignoreMessage: true },
  'POST @/stop?signal=BAD': { ignoreMessage: true },
  'POST @/restart?signal=BAD': { ignoreMessage: true },
  'POST @/pause': {},
  'POST @/unpause': {},
  'POST @/start': {},
  'POST @/restart': {},
  'POST @/stop': {},
  'POST @/kill': { ignoreMessage: true },
  'DELETE @': {},
  'DELETE @?force=1': {},
};

const PATH = '/containers/subject';
const STEPS = {
  created: [],
  running: ['start'],
  paused: ['start', 'pause'],
  exited: ['start', 'kill', 'wait'],
};

async function stateOf(session: VerbSession): Promise<unknown> {
  return (await session.send(`GET ${PATH}/json`)).status === 404
    ? 'missing'
    : inspect(session, 'subject', 'State.Status');
}

async function enter(session: VerbSession, state: State): Promise<void> {
  if (state === 'missing' || (await stateOf(session)) === state) {
    return;
  }
  await session.send(`DELETE ${PATH}?force=1`);
  await create(session, 'subject');
  for (const verb of STEPS[state]) {
    await session.must(`POST ${PATH}/${verb}`);
  }
  await untilField(session, 'subject', 'State.Status', state);
}

const UNPAUSE: Difference = {
  labels: ['POST @/unpause'],
  skep: [409, 'container <id> is not paused'],
  reason: CLIENT_ERROR,
};
const INVALID_SIGNAL: Difference = {
  labels: ['POST @/stop?signal=BAD', 'POST @/restart?signal=BAD'],
  skep: [400],
  reason: CLIENT_ERROR,
};
const DIFFERENCES: Readonly<Record<State, readonly Difference[]>> = {
  missing: [
    {
      labels: ['POST @/kill?signal=BAD'],
      skep: [404],
      reason: 'Skep checks the container before the signal.',
    },
  ],
  created: [UNPAUSE],
  running: [UNPAUSE, INVALID_SIGNAL],
  exited: [UNPAUSE],
  paused: [
    INVALID_SIGNAL,
    {
      labels: ['POST @/attach?logs=1&stdout=1'],
      skep: [200],
      reason: 'The log of a paused container can be read.',
    },
  ],
};

/** Every verb in every stable state, with the state that it leads to. */
export const STATE_SCENARIOS: readonly Scenario[] = STATES.map((state) => ({
  name: `verbs in state ${state}`,
  differences: DIFFERENCES[state],
  run: async (session) => {
    for (const [line, request] of Object.entries(REQUESTS)) {
      await enter(session, state);
      await session.observe(line, line.replace('@', PATH), request);
      const after = await stateOf(session);
      if (after !== state) {
        session.note(`state after ${line}`, after);
      }
    }
  },
}));
