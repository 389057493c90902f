import { afterAll, beforeAll, expect, test, vi } from 'vitest';

import type { DeploymentView } from '@skep/contract';
import { GitServer } from '@skep/controlplane/testing';
import { mustCall } from '@skep/lab';

import { LabFixture } from './lab-fixture.ts';
import { listenInLab } from './lab-servers.ts';

const fixture = new LabFixture({ hosts: 1, managers: 1 });
const git = new GitServer();
const WAIT = { timeout: 90_000, interval: 500 };

function service(image: string, failureAction = 'pause'): object {
  const deploy = {
    update_config: { failure_action: failureAction, monitor: '1s' },
    labels: { 'skep.update.deadline': '15s' },
  };
  return { image, command: 'sleep 1000', stop_signal: 'KILL', deploy };
}

/** The Compose file of each stack, for the image that is pushed late. */
const STACKS: Readonly<Record<string, (image: string) => object>> = {
  paused: (image) => ({ services: { web: service(image) } }),
  reverted: (image) => ({ services: { web: service(image, 'rollback') } }),
  atomic: (image) => ({ 'x-skep': { failure_action: 'rollback' }, services: { web: service(image) } }),
  hook: (image) => ({ services: { web: { ...service(image), pre_start: [{ command: 'true' }] } } }),
  job: (image) => ({
    services: {
      migrate: {
        image,
        command: 'true',
        deploy: {
          mode: 'replicated-job',
          restart_policy: { condition: 'none' },
          labels: { 'skep.update.deadline': '15s' },
        },
      },
      web: { ...service(image), depends_on: { migrate: { condition: 'service_completed_successfully' } } },
    },
  }),
};

/** Returns the subject and the state of the latest commit that each stack has deployed. */
async function results(): Promise<Record<string, string>> {
  const page = await mustCall(fixture.lab.host('h1').paths.apiSocket, {
    method: 'GET',
    path: '/api/v1/deployments',
  });
  const fromGit = (page as { items: DeploymentView[] }).items.filter(({ trigger }) => trigger === 'git');
  return Object.fromEntries(
    fromGit
      .toReversed()
      .map(({ name, commit, state, failure }) => [
        name,
        `${commit?.subject ?? ''} ${failure?.retryUntilMs === undefined ? state : 'retrying'}`,
      ]),
  );
}

async function waitForAll(result: RegExp): Promise<void> {
  const expected = Object.fromEntries(
    Object.keys(STACKS).map((name) => [name, expect.stringMatching(result) as unknown]),
  );
  await vi.waitFor(async () => expect(await results()).toEqual(expected), WAIT);
}

async function deployAll(image: string, subject: string): Promise<void> {
  for (const [name, compose] of Object.entries(STACKS)) {
    git.commit({ 'compose.yaml': JSON.stringify(compose(image)) }, subject, name);
    await fixture.swarmOk('h1', `stack deploy --detach --git ${git.address(name)} ${name}`);
  }
}

beforeAll(async () => {
  await git.start(await listenInLab(fixture.lab, fixture.report.client.ip));
});

afterAll(() => git.stop());

test('a commit goes live when its image is pushed after the update has given up', async () => {
  const late = `${fixture.report.registry}/ci/late:${String(Date.now())}`;
  await deployAll(fixture.image, 'first');
  await waitForAll(/first live/);
  await deployAll(late, 'second');
  await waitForAll(/second (?:failed|rolledBack)/);
  // The stack does not poll, so the retry must not deploy this commit.
  git.commit({}, 'third', 'paused');
  await fixture.client(
    ...['skopeo', 'copy', '--src-tls-verify=false', '--dest-tls-verify=false'],
    `docker://${fixture.image}`,
    `docker://${late}`,
  );
  await waitForAll(/second live/);
}, 300_000);
