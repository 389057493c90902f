// npm run bench -- projects: the cost of filtering lists and the state stream by project.
import { register } from 'tsx/esm/api';

// Node cannot load the decorators of the API server.
register({ tsconfig: new URL('../../tsconfig.json', import.meta.url).pathname });
await import('./project-reads.ts');
