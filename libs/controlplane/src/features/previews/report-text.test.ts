import { expect, test } from 'vitest';

import { PreviewState, type Preview } from '@skep/model';

import { previewReportOf } from './report-text.ts';

const pullRequest = { number: 1, title: 'PLANTED', author: 'PLANTED', url: 'PLANTED', isFork: false };
const PREVIEW = {
  id: 'previews--shop-pr-1',
  source: 'shop',
  head: { branch: 'PLANTED', commit: 'new', pullRequest },
  isAdmitted: true,
  attempt: { key: '', error: 'PLANTED' },
  deployed: { commit: 'old', url: 'https://shop-pr-1.p.test/' },
} as Preview;

test.each(PreviewState.options)(
  'the report of the state %s has no error and no text of the pull request',
  (state) => {
    const report = previewReportOf(PREVIEW, state);
    expect(JSON.stringify(report)).not.toContain('PLANTED');
    expect(report.status?.state === 'success').toBe(state === 'live');
  },
);

test('the address of an earlier commit is marked, and is not the link of the status', () => {
  const { comment, status } = previewReportOf(PREVIEW, 'failed');
  expect(comment).toContain('https://shop-pr-1.p.test/ (earlier commit)');
  expect(status).toMatchObject({ state: 'failure', targetUrl: undefined });
});

test('a preview that has never started gets no comment', () => {
  const { isAdmitted: _admitted, ...waiting } = PREVIEW;
  expect(previewReportOf(waiting, 'awaitingApproval')).toMatchObject({
    comment: undefined,
    status: { state: 'pending' },
  });
});
