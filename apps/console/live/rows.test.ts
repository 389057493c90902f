import { expect, test } from 'vitest';

import { findNode, nodeRef, type NodeRow } from './rows.ts';

const node = (id: string, state: NodeRow['status']['state'], name = 'h1'): NodeRow => ({
  id,
  version: 1,
  createdAtMs: 0,
  updatedAtMs: 0,
  spec: { name, role: 'worker', availability: 'active' },
  status: { state, addr: '' },
});

test('finds nodes with the same name by ID, and prefers the ready one by name', () => {
  const nodes = [node('old', 'down'), node('new', 'ready'), node('else', 'ready', 'h2')];
  expect(findNode(nodes, 'h1', 'old')?.id).toBe('old');
  expect(findNode(nodes, 'h1', 'new')?.id).toBe('new');
  expect(findNode(nodes, 'h1', '')?.id).toBe('new');
  expect(findNode(nodes, 'h1', 'removed')?.id).toBe('new');
  expect(findNode(nodes, 'else', '')?.id).toBe('else');
  expect(findNode(nodes, 'h9', '')).toBeUndefined();
  expect(nodes.map((each) => nodeRef(each, nodes))).toEqual(['old', 'new', 'h2']);
});
