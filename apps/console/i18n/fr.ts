import access from '../messages/fr/access.json' with { type: 'json' };
import applications from '../messages/fr/applications.json' with { type: 'json' };
import changes from '../messages/fr/changes.json' with { type: 'json' };
import charts from '../messages/fr/charts.json' with { type: 'json' };
import editing from '../messages/fr/editing.json' with { type: 'json' };
import infrastructure from '../messages/fr/infrastructure.json' with { type: 'json' };
import logs from '../messages/fr/logs.json' with { type: 'json' };
import session from '../messages/fr/session.json' with { type: 'json' };
import shell from '../messages/fr/shell.json' with { type: 'json' };
import storage from '../messages/fr/storage.json' with { type: 'json' };

// The provider loads one catalogue at a time, as a single chunk.
export { fr as reasons } from '@skep/reasons/fr';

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
