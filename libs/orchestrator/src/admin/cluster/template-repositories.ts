import { SwarmError, closest, didYouMean } from '@skep/kernel';
import { TEMPLATE_REPOSITORIES_MAX, type TemplateRepository } from '@skep/model';
import type { ReadTx, WriteTx } from '@skep/store';

import { changedFromOf } from '../../core/commands/env.ts';
import { requireCluster } from '../../core/commands/resolve.ts';

/** Sorted by name. */
export function templateRepositoriesOf(tx: ReadTx): readonly TemplateRepository[] {
  return tx.cluster()?.templateRepositories ?? [];
}

/** @throws SwarmError `not_found`. */
export function requireTemplateRepository(tx: ReadTx, name: string): TemplateRepository {
  const repositories = templateRepositoriesOf(tx);
  const found = repositories.find((each) => each.name === name);
  if (found === undefined) {
    const names = repositories.map((each) => each.name);
    const remedy = didYouMean(closest(name, names)) ?? 'see "swarm template repo ls"';
    throw new SwarmError('not_found', `template repository "${name}" not found; ${remedy}`);
  }
  return found;
}

/** @throws SwarmError if the name is taken or the limit is reached. */
export function assertCanAddTemplateRepository(tx: ReadTx, name: string): void {
  const repositories = templateRepositoriesOf(tx);
  if (repositories.some((each) => each.name === name)) {
    const message = `template repository "${name}" already exists; use another name, or remove it first`;
    throw new SwarmError('already_exists', message, {
      fields: [{ path: 'name', code: 'already_exists', message }],
    });
  }
  if (repositories.length >= TEMPLATE_REPOSITORIES_MAX) {
    throw new SwarmError(
      'resource_exhausted',
      `the limit of ${String(TEMPLATE_REPOSITORIES_MAX)} template repositories is reached; remove one first`,
    );
  }
}

export function addTemplateRepository(tx: WriteTx, repository: TemplateRepository): void {
  assertCanAddTemplateRepository(tx, repository.name);
  store(tx, [...templateRepositoriesOf(tx), repository]);
}

export function removeTemplateRepository(tx: WriteTx, name: string): void {
  requireTemplateRepository(tx, name);
  store(
    tx,
    templateRepositoriesOf(tx).filter((each) => each.name !== name),
  );
}

function store(tx: WriteTx, repositories: readonly TemplateRepository[]): void {
  const cluster = requireCluster(tx);
  const { templateRepositories: _previous, ...rest } = cluster;
  const templateRepositories = repositories.toSorted((a, b) => (a.name < b.name ? -1 : 1));
  tx.update('cluster', {
    ...rest,
    ...(repositories.length === 0 ? {} : { templateRepositories }),
    changedFrom: changedFromOf(cluster),
  });
}
