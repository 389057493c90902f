import access from '../messages/en/access.json' with { type: 'json' };
import applications from '../messages/en/applications.json' with { type: 'json' };
import changes from '../messages/en/changes.json' with { type: 'json' };
import charts from '../messages/en/charts.json' with { type: 'json' };
import editing from '../messages/en/editing.json' with { type: 'json' };
import infrastructure from '../messages/en/infrastructure.json' with { type: 'json' };
import logs from '../messages/en/logs.json' with { type: 'json' };
import session from '../messages/en/session.json' with { type: 'json' };
import shell from '../messages/en/shell.json' with { type: 'json' };
import storage from '../messages/en/storage.json' with { type: 'json' };

// The provider loads one catalogue at a time, as a single chunk.
export { en as reasons } from '@skep/reasons/en';

export const messages = {
  ...access,
  ...applications,
  ...changes,
  ...charts,
  ...editing,
  ...infrastructure,
  ...logs,
  ...session,
  ...shell,
  ...storage,
};
