import { join } from 'node:path';

import { PASSWORD } from './password.ts';
import { startFakeManager } from './server.ts';

/** `npm run dev:fake -- <scenario> [port]` serves the built console on an in-memory cluster. */
const [scenario = 'calm', port = '4400'] = process.argv.slice(2);
const manager = await startFakeManager({
  scenario,
  port: Number(port),
  root: join(import.meta.dirname, '../../out'),
});
process.stdout.write(`${manager.url} plays "${scenario}"; sign in as admin with: ${PASSWORD}\n`);
