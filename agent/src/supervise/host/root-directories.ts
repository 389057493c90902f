import { chmodSync, mkdirSync } from 'node:fs';

import { agentPaths, type AgentConfig } from '../../config/agent-config.ts';

/** Creates the root directories. The manager's user must be able to traverse them. */
export function createRootDirectories(config: AgentConfig): void {
  for (const root of [config.dataRoot, config.runRoot]) {
    mkdirSync(root, { recursive: true, mode: 0o755 });
    chmodSync(root, 0o755);
  }
  mkdirSync(agentPaths(config).logDir, { recursive: true, mode: 0o755 });
}
