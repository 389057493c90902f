import { expect, test } from 'vitest';

import { parseMessage } from './parse-message.ts';
import { LogsServerFrame } from './sockets/logs.ts';

test.each([
  { t: 'l', b: [['1', 0, 1, null, 'text', 0]] },
  { t: 'l', b: [['1', 0, 1, 'T', 'text', 0, [], 'new column']] },
  { t: 'end', newKey: 1 },
  { t: 'newFrame' },
  { t: 'src', taskIndex: -1, state: 'newState', notice: { code: 'newNotice' } },
])('returns %j unchanged', (frame) => {
  expect(parseMessage(LogsServerFrame, JSON.stringify(frame), 'frame')).toEqual(frame);
});

test.each([
  ['<html>', 'invalid frame: it is not JSON'],
  ['null', 'expected object'],
  ['{}', 'invalid frame: t '],
  ['{"t":"pos"}', 'invalid frame: tsNs '],
  ['{"t":"l","b":[[1,0,1,null,"text",0]]}', 'invalid frame: b.0.0 '],
])('rejects %s', (text, message) => {
  expect(() => parseMessage(LogsServerFrame, text, 'frame')).toThrow(message);
});
