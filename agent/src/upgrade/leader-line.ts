import { SwarmError } from '@skep/kernel';
import type { UpgradeOrder, UpgradeReport } from '@skep/model';
import { UPGRADE_PATH, UpgradeAnswer, type UpgradeQuestion } from '@skep/wire';

import type { NodeTls } from '../worker/identity-store.ts';
import { ManagerLine, askManagers } from '../worker/manager-line.ts';

const LINE = { path: UPGRADE_PATH, answer: UpgradeAnswer, timeoutMs: 20_000 };

/** What a node asks the leader during an upgrade. */
export interface LeaderLine {
  report(report: UpgradeReport): Promise<UpgradeOrder>;
  /** Bytes of a package from `offset` on; none at its end. */
  read(digest: string, offset: number): Promise<Uint8Array>;
  close(): void;
}

type Line = ManagerLine<UpgradeQuestion, UpgradeAnswer>;

/** Finds the leader among the managers. @throws SwarmError when it is not to be had now. */
export function openLeaderLine(
  managers: readonly string[],
  tls: NodeTls,
  report: UpgradeReport,
): Promise<{ readonly line: LeaderLine; readonly order: UpgradeOrder }> {
  return askManagers(managers, async (addr) => {
    const line: Line = new ManagerLine(addr, tls, LINE);
    try {
      const order = await orderOf(line, report);
      return { line: toLeaderLine(line), order };
    } catch (error) {
      line.close();
      throw error;
    }
  });
}

function toLeaderLine(line: Line): LeaderLine {
  return {
    report: (report) => orderOf(line, report),
    read: async (digest, offset) => {
      const answer = await line.ask({ t: 'read', digest, offset });
      return answer.t === 'part' ? answer.data : misunderstood(answer);
    },
    close: () => {
      line.close();
    },
  };
}

async function orderOf(line: Line, report: UpgradeReport): Promise<UpgradeOrder> {
  const answer = await line.ask({ t: 'report', report });
  return answer.t === 'order' ? answer.order : misunderstood(answer);
}

function misunderstood({ t }: { readonly t: string }): never {
  throw new SwarmError('internal', `unexpected response from the manager: ${t}`);
}
