import type { VolumePlacementView } from '@skep/contract';
import { isNodeLocal } from '@skep/model';

import { ago } from '../../terminal/output.ts';
import { boundServices, copyTitle, isNodeLost, type Placements } from '../volume/placements.ts';
import type { Finding } from './finding.ts';

type Copy = VolumePlacementView;

const problem = (text: string): Finding => ({ isOk: false, text: `volumes: ${text}` });
const hint = (text: string): Finding => ({ isOk: true, isHint: true, text: `volumes: ${text}` });

/** Reports conditions that put the data of services at risk. */
export function checkVolumes(
  { items, isFailoverEnabled, recoverySinceMs }: Placements,
  nowMs: number,
): Finding[] {
  const copies = items.filter(isNodeLocal);
  const bound = copies.filter(({ state }) => state === 'bound');
  const atRisk = isFailoverEnabled ? [...new Set(bound.flatMap((copy) => boundServices(copy, true)))] : [];
  const findings = [
    ...(recoverySinceMs === undefined ? [] : [recoveryFinding(recoverySinceMs, nowMs)]),
    ...(atRisk.length === 0 ? [] : [failoverFinding(atRisk)]),
    ...copies.filter(({ state }) => state === 'unavailable').map(unavailableFinding),
    ...copies.flatMap(heldFindings),
    ...duplicateFindings(copies.filter((copy) => copy.problem === undefined)),
    ...copies
      .filter((copy) => !copies.some((other) => other.name === copy.name && isAtRisk(other)))
      .filter((copy) => copy.state === 'stale' && copy.hasData !== false && !isNodeLost(copy))
      .map(staleFinding),
    ...backupHints(bound.filter(({ lastBackup }) => lastBackup === undefined)),
  ];
  return findings.every(({ isOk }) => isOk)
    ? [
        { isOk: true, text: `volumes: ${String(bound.length)} bound to services, none unavailable` },
        ...findings,
      ]
    : findings;
}

/** A stale copy of such data may be the best one that is left. */
const isAtRisk = (copy: Copy): boolean => copy.state === 'unavailable' || copy.problem !== undefined;

function recoveryFinding(sinceMs: number, nowMs: number): Finding {
  return problem(
    `the cluster was restored ${ago(sinceMs, nowMs)} and is waiting for its volumes, so scheduled backups are suspended; run "swarm recover"`,
  );
}

function failoverFinding(services: readonly string[]): Finding {
  return hint(
    `volume failover is enabled: ${services.join(', ')} would start with empty volumes if their node fails or is drained; run "swarm update --volume-failover=false"`,
  );
}

function unavailableFinding(copy: Copy): Finding {
  const { name, node, nodeState, lastBackup } = copy;
  const remedy =
    lastBackup === undefined
      ? `it has no known backup; bring the node back, or remove its record with "swarm volume rm ${name} --node ${node}"`
      : `bring the node back, or run "swarm recover ${node}"`;
  return problem(
    `${copyTitle(copy)} is unavailable (node ${nodeState}; used by ${boundServices(copy).join(', ')}); ${remedy}`,
  );
}

function staleFinding(copy: Copy): Finding {
  const { name, node, stale, type } = copy;
  const command = `"swarm volume rm ${name} --node ${node}"`;
  const remedy = type === 'directory' ? `delete its files, then run ${command}` : `remove it with ${command}`;
  return hint(
    `${copyTitle(copy)} is a stale copy (${stale?.reason ?? 'unknown'}) that uses disk space; ${remedy}`,
  );
}

/** Several copies of one name are expected when each belongs to its own replica, or to a global service. */
function duplicateFindings(copies: readonly Copy[]): Finding[] {
  const current = copies.filter(({ stale, hasData }) => stale === undefined && hasData !== false);
  return [...Map.groupBy(current, ({ name }) => name)].flatMap(([name, group]) => {
    const slots = group.flatMap(({ users }) =>
      users.filter(({ slot }) => slot > 0).map(({ service, slot }) => `${service}.${String(slot)}`),
    );
    const isExplained = group.every(({ users }) => users.length > 0) && new Set(slots).size === slots.length;
    if (group.length === 1 || isExplained) {
      return [];
    }
    const nodes = group.map(({ node, state }) => `${node} (${state})`).join(', ');
    const text = `${name} has several current copies, on ${nodes}; choose one with "swarm volume use ${name} --node NODE"`;
    return [hint(text)];
  });
}

function backupHints(copies: readonly Copy[]): Finding[] {
  const names = [...new Set(copies.map(({ name }) => name))].join(', ');
  return names === '' ? [] : [hint(`no backup includes ${names}; add --volumes to "swarm backup schedule"`)];
}

function heldFindings(copy: Copy): Finding[] {
  const { name, node, generation = 0 } = copy;
  const use = `swarm volume use ${name} --node ${node}`;
  const restore = `swarm volume restore ${name} --replace`;
  const missing = `mount its disk, run "${restore}", or start without the data with "${use} --empty"`;
  const texts = {
    empty: `had data, but is empty; ${missing}`,
    absent: `had data, but its directory or disk is missing; ${missing}`,
    outdated: `is not the newest state of its data; run "${restore}", or accept it with "${use}"`,
    diverged: `(generation ${String(generation)}) has diverged from another copy; to keep this one, run "${use}"`,
    superseded: `was moved or replaced, and no node has reported the current copy; start that node, or run "${restore}"`,
  };
  const report = copy.problem === 'diverged' || boundServices(copy).length > 0 ? problem : hint;
  return copy.problem === undefined ? [] : [report(`${copyTitle(copy)} ${texts[copy.problem]}`)];
}
