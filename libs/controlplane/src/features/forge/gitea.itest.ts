import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';

import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';

import { ManualClock } from '@skep/kernel';

import { GiteaServer, type GiteaUser } from '../../testing/gitea-server.ts';
import { forgeRepositoryOf, openForge, sendJson, type Forge } from './index.ts';

const SCOPES = ['write:repository', 'write:issue', 'read:user'];
const REMEDY = 'the token needs the scopes "write:repository", "write:issue" and "read:user"';
const STATUS = { state: 'pending', context: 'skep/preview', description: 'Deploying' } as const;

let gitea: GiteaServer;
let owner: GiteaUser;
let bot: GiteaUser;
let reader: GiteaUser;
let repo: string;
let sha: string;

const open = (token = bot.token): Forge =>
  openForge(forgeRepositoryOf(gitea.cloneUrl(repo), { kind: 'gitea' }), token, {
    send: sendJson,
    clock: new ManualClock(),
  });

beforeAll(async () => {
  gitea = await GiteaServer.start({ pageSizeMax: 2 });
  owner = await gitea.createUser('alice');
  bot = await gitea.createUser('bot', { scopes: SCOPES });
  reader = await gitea.createUser('bob');
  repo = await gitea.createRepository(owner, 'shop', { isPrivate: true });
  await gitea.addCollaborator(repo, bot);
  await gitea.addCollaborator(repo, reader, 'read');
  sha = await gitea.commitFiles(
    owner,
    repo,
    'feature',
    { 'README.md': 'new', 'a/b.txt': '1' },
    { from: 'main' },
  );
  await gitea.openPullRequest(owner, repo, 'feature', { title: 'Add a feature' });
});

afterAll(() => gitea.stop());

async function pushForReview(user: GiteaUser, topic: string): Promise<void> {
  const cwd = await mkdtemp(join(tmpdir(), 'skep-agit-'));
  onTestFinished(() => rm(cwd, { recursive: true }));
  const git = (...args: string[]): Promise<unknown> => promisify(execFile)('git', args, { cwd });
  await git('clone', gitea.cloneUrl(repo).replace('//', `//${user.name}:${user.token}@`), '.');
  await git(
    '-c',
    'user.name=Test',
    '-c',
    'user.email=test@example.com',
    'commit',
    '--allow-empty',
    '-m',
    topic,
  );
  await git('push', 'origin', 'HEAD:refs/for/main', '-o', `topic=${topic}`);
}

test('lists all pages, and treats forks and AGit requests as forks', async () => {
  const fork = await gitea.fork(reader, repo);
  await gitea.commitFiles(reader, fork, 'fix', { 'fix.txt': '1' }, { from: 'main' });
  await gitea.openPullRequest(reader, repo, 'bob:fix', { title: 'WIP: fix' });
  await pushForReview(reader, 'feature');

  const forge = open();
  expect(await forge.listPullRequests()).toEqual([
    {
      number: 1,
      title: 'Add a feature',
      author: 'alice',
      url: `${gitea.url}/${repo}/pulls/1`,
      sha,
      branch: 'feature',
      baseBranch: 'main',
      ref: 'refs/pull/1/head',
      isFork: false,
      isBot: false,
      isDraft: false,
    },
    expect.objectContaining({ number: 2, author: 'bob', branch: 'fix', isFork: true, isDraft: true }),
    expect.objectContaining({ number: 3, author: 'bob', ref: 'refs/pull/3/head', isFork: true }),
  ]);

  await gitea.closePullRequest(owner, repo, 3);
  expect(await Promise.all([1, 3, 99].map((number) => forge.stateOfRequest(number)))).toEqual([
    'open',
    'closed',
    'notFound',
  ]);
  await gitea.api(reader, 'DELETE', `repos/${fork}`);
  const remaining = await forge.listPullRequests();
  expect(remaining.filter(({ isFork }) => !isFork).map(({ number }) => number)).toEqual([1]);
  expect(remaining.map(({ number }) => number)).not.toContain(3);
});

test('verifies a token and sets statuses with the minimal scopes', async () => {
  const forge = open();
  await forge.verify();
  await forge.setStatus(sha, STATUS);
  await forge.setStatus(sha, STATUS);
  const failure = { ...STATUS, state: 'failure', targetUrl: 'https://pr-1.example.com' } as const;
  await forge.setStatus(sha, failure);
  expect(await gitea.statuses(repo, sha)).toEqual([failure]);
});

test('keeps one comment, ignores a pasted marker and recovers from a deletion', async () => {
  for (const body of ['<!-- preview -->\n\npasted', 'second', 'third']) {
    await gitea.api(reader, 'POST', `repos/${repo}/issues/1/comments`, { body });
  }
  const id = await open().upsertComment(1, { marker: 'preview', body: 'one' });
  expect(await open().upsertComment(1, { marker: 'preview', body: 'two' })).toBe(id);
  expect(await open().upsertComment(1, { marker: 'preview', body: 'two', id })).toBe(id);
  expect((await gitea.comments(repo, 1)).slice(3)).toEqual([
    { id, author: 'bot', body: '<!-- preview -->\n\ntwo' },
  ]);

  await gitea.api(owner, 'DELETE', `repos/${repo}/issues/comments/${id}`);
  await open().upsertComment(1, { marker: 'preview', body: 'three', id });
  expect((await gitea.comments(repo, 1)).map(({ body }) => body)).toEqual([
    '<!-- preview -->\n\npasted',
    'second',
    'third',
    '<!-- preview -->\n\nthree',
  ]);
});

test.each(SCOPES)('rejects a token without %s', async (missing) => {
  const token = await gitea.createToken(
    bot,
    SCOPES.filter((scope) => scope !== missing),
  );
  await expect(open(token).verify()).rejects.toThrow(REMEDY);
});

test('names the scopes for a wrong, unrelated or read-only token', async () => {
  await expect(open('0'.repeat(40)).listPullRequests()).rejects.toThrow(/HTTP 401.*write:repository/);
  await expect(open(await gitea.createToken(bot, ['read:misc'])).listPullRequests()).rejects.toThrow(REMEDY);
  await expect(open(reader.token).verify()).rejects.toThrow('no write access');
  const readOnly = open(await gitea.createToken(bot, ['read:repository', 'read:issue', 'read:user']));
  await expect(readOnly.setStatus(sha, STATUS)).rejects.toThrow(REMEDY);
  await expect(readOnly.upsertComment(1, { marker: 'other', body: 'text' })).rejects.toThrow(REMEDY);
});

test('the server sends webhooks for a new commit and for a closed request', async () => {
  const events: unknown[] = [];
  const receiver = createServer((request, response) => {
    events.push([request.headers['x-gitea-event'], request.headers['x-gitea-event-type']]);
    response.end();
  }).listen(0, '127.0.0.1');
  onTestFinished(() => void receiver.close());
  await once(receiver, 'listening');
  const { port } = receiver.address() as AddressInfo;
  await gitea.addWebhook(repo, `http://127.0.0.1:${String(port)}`, 'secret', [
    'pull_request_only',
    'pull_request_sync',
  ]);
  await gitea.commitFiles(owner, repo, 'feature', { 'a/b.txt': '2' });
  await expect.poll(() => events).toContainEqual(['pull_request', 'pull_request_sync']);
  await gitea.closePullRequest(owner, repo, 1);
  await expect.poll(() => events).toContainEqual(['pull_request', 'pull_request']);
});
