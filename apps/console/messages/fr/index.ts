import access from './access.json';
import backups from './backups.json';
import cluster from './cluster.json';
import common from './common.json';
import containers from './containers.json';
import deploy from './deploy.json';
import filters from './filters.json';
import history from './history.json';
import hosts from './hosts.json';
import images from './images.json';
import join from './join.json';
import logs from './logs.json';
import managers from './managers.json';
import map from './map.json';
import me from './me.json';
import networks from './networks.json';
import nodes from './nodes.json';
import notifications from './notifications.json';
import overview from './overview.json';
import palette from './palette.json';
import payloads from './payloads.json';
import plan from './plan.json';
import problems from './problems.json';
import recovery from './recovery.json';
import registries from './registries.json';
import revisions from './revisions.json';
import roles from './roles.json';
import service from './service.json';
import services from './services.json';
import session from './session.json';
import settings from './settings.json';
import shell from './shell.json';
import stackEditor from './stackEditor.json';
import stackGit from './stackGit.json';
import stacks from './stacks.json';
import states from './states.json';
import storage from './storage.json';
import task from './task.json';
import tasks from './tasks.json';
import templates from './templates.json';
import terminal from './terminal.json';
import tokens from './tokens.json';
import undo from './undo.json';
import upgrade from './upgrade.json';
import usage from './usage.json';
import versions from './versions.json';
import volumes from './volumes.json';
import yamlEditor from './yamlEditor.json';

/** The whole catalogue of one language, by area. */
export const messages = {
  access,
  backups,
  cluster,
  common,
  containers,
  deploy,
  filters,
  history,
  hosts,
  images,
  join,
  logs,
  map,
  managers,
  me,
  networks,
  nodes,
  notifications,
  overview,
  palette,
  payloads,
  plan,
  problems,
  recovery,
  registries,
  revisions,
  roles,
  service,
  services,
  session,
  settings,
  shell,
  stackEditor,
  stackGit,
  stacks,
  states,
  storage,
  task,
  tasks,
  templates,
  terminal,
  tokens,
  undo,
  upgrade,
  usage,
  versions,
  volumes,
  yamlEditor,
};

/** What is wrong with tasks, services and nodes; the command line and the API say the same. */
export { fr as reasons } from '@skep/reasons/fr';
