import { readFileSync } from 'node:fs';

import { expect, vi } from 'vitest';

import type { SwarmError } from '@skep/kernel';

import { GIT_URL } from './client-lab.ts';
import type { Scenario } from './contract-scenario.ts';
import { EVENTUALLY } from './sample-cluster.ts';

/** Builds, and the sources of images and stacks. */
export const BUILD_SCENARIOS: readonly Scenario[] = [
  {
    title: 'builds and image uploads',
    lowestRole: 'deployer',
    requires: 'buildImage',
    async run({ call, name, lab }) {
      const query = { node: 'h1' };
      await call('buildImage', { query, body: lab.buildRequest(`LABEL by=${name}`, [`${name}:1`]) });
      await lab.fixture.dockerOk('h1', 'save --output', lab.file('image.tar'), `${name}:1`);
      await call('uploadImage', { query, body: readFileSync(lab.file('image.tar')) });
      expect((await call('listBuilds')).items.slice(0, 2)).toMatchObject([
        { kind: 'upload', state: 'complete' },
        { kind: 'build', state: 'complete' },
      ]);
      const slow = call('buildImage', { query, body: lab.buildRequest('RUN sleep 999') });
      const params = { build: await lab.buildId('running') };
      await call('cancelBuild', { params });
      await slow;
      await call('readBuildLog', { params });
      const repository = lab.fixture.image.replace(/:[^:/]+$/, '');
      expect((await call('listImageTags', { params: { repository } })).tags).not.toEqual([]);
    },
  },
  {
    title: 'a Git sync that builds an image',
    lowestRole: 'deployer',
    requires: 'getStackGitSync',
    async run({ call, name }) {
      const params = { stack: name };
      const body = { address: GIT_URL, paths: ['built.yaml'], build: {} };
      const pending: unknown = await call('deployStackGit', { params, body }).catch(
        (error: unknown) => error,
      );
      expect(pending, String(pending)).toHaveProperty('details.syncId');
      const sync = String((pending as SwarmError).details['syncId']);
      await vi.waitFor(async () => {
        expect(await call('getStackGitSync', { params: { ...params, sync } })).toHaveProperty('result');
      }, EVENTUALLY);
      await call('removeStack', { params });
    },
  },
  {
    title: 'template repositories',
    lowestRole: 'deployer',
    requires: 'listTemplateRepositories',
    async run({ call, name }) {
      const params = { repository: name };
      await call('createTemplateRepository', { body: { name, url: GIT_URL, path: 'templates' } });
      await call('refreshTemplateRepository', { params });
      expect((await call('listTemplateRepositories')).items).toMatchObject([{ name }]);
      await call('removeTemplateRepository', { params });
    },
  },
];
