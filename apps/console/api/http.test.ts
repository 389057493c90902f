import { expect, onTestFinished, test, vi } from 'vitest';

import { call, operationUrl } from './call.ts';
import { apiUrl, commandInProject } from './http.ts';
import { setProjectSelection } from './project.ts';

test('encodes an array as repeated query parameters', () => {
  expect(apiUrl('/images', { node: ['a b', 'c'], unused: true, name: undefined })).toBe(
    '/api/v1/images?node=a+b&node=c&unused=true',
  );
});

test('escapes special characters in a download URL', () => {
  const query = { node: 'n', path: '/50% off & more.txt' };
  expect(operationUrl('downloadVolumeFile', { params: { volume: 'a/b' }, query })).toBe(
    '/api/v1/volumes/a%2Fb/file?node=n&path=%2F50%25+off+%26+more.txt',
  );
});

test('URLs and commands name the selected project', () => {
  setProjectSelection({
    selected: 'prod',
    scope: 'prod',
    hasProjects: true,
    isMissing: false,
    isReadOnly: false,
  });
  onTestFinished(() => setProjectSelection());
  expect(apiUrl('/services')).toBe('/api/v1/services?project=prod');
  expect(apiUrl('/audit', { project: 'other' })).toBe('/api/v1/audit?project=other');
  expect(apiUrl('/me', {}, '')).toBe('/api/v1/me');
  expect(commandInProject('swarm login x && swarm docker context')).toBe(
    'swarm login x && swarm --project prod docker context',
  );
});

test('after a lost connection, a plan is sent again, and a deployment is not', async () => {
  const fetch = vi.fn<() => Promise<Response>>(() => Promise.resolve(Response.json({ planId: 'p' })));
  vi.stubGlobal('fetch', fetch).stubGlobal('document', { documentElement: { lang: 'en' } });
  onTestFinished(() => void vi.unstubAllGlobals());
  const options = { params: { stack: 'plan' }, body: { source: '' } };
  fetch.mockRejectedValueOnce(new TypeError('Failed to fetch'));
  await expect(call('deployStack', options)).rejects.toMatchObject({ problem: { code: 'unconfirmed' } });
  fetch.mockRejectedValueOnce(new TypeError('Failed to fetch'));
  expect(await call('planStack', options)).toEqual({ planId: 'p' });
  expect(fetch).toHaveBeenCalledTimes(3);
});
