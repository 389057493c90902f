import { writeLocal } from '../../api/local-storage.ts';
import type { ManagerAddress } from '../../live/protocol.ts';

const MANAGERS_KEY = 'skep.managers';

/** Stores the managers' addresses in the browser, to offer alternatives when this manager is down. */
export function rememberManagers(managers: readonly ManagerAddress[]): void {
  if (managers.length === 0) {
    return;
  }
  writeLocal(MANAGERS_KEY, JSON.stringify(managers.map(({ id, name, url }) => ({ id, name, url }))));
}

function isManager(value: unknown): value is ManagerAddress {
  return typeof value === 'object' && value !== null && 'id' in value && 'name' in value;
}

export function rememberedManagers(): readonly ManagerAddress[] {
  try {
    const found: unknown = JSON.parse(localStorage.getItem(MANAGERS_KEY) ?? '[]');
    return Array.isArray(found) ? found.filter(isManager) : [];
  } catch {
    return [];
  }
}
