import {
  differs,
  filters,
  headers,
  honoured,
  noEffect,
  query,
  rejected,
  rejectedLater,
  served,
  type Entry,
} from './rows.ts';
import { HEALTHCHECK } from './shared-fields.ts';

const AUTH = headers('X-Registry-Auth');

export const IMAGES: readonly Entry[] = [
  served(
    'GET /images/json',
    query(
      'shared-size',
      noEffect('all', 'builds create no intermediate images'),
      honoured('filter', 'before API 1.41'),
      noEffect('digests', 'digests are always returned'),
      noEffect('manifests', 'containerd image store only'),
    ),
    filters('before dangling label reference since until'),
  ),
  served(
    'POST /images/create',
    query('fromImage repo tag message changes platform', honoured('fromSrc', '`-` or an HTTP(S) URL')),
    AUTH,
  ),
  served('GET /images/{name*}/json', query('manifests platform')),
  served('GET /images/{name*}/history, GET /images/{name*}/get', query('platform')),
  served('GET /images/get', query('names platform')),
  served('POST /images/load', query('quiet platform')),
  served('POST /images/{name*}/push', query('tag platform'), AUTH),
  served('POST /images/{name*}/tag', query('repo tag')),
  served(
    'DELETE /images/{name*}',
    query(
      'force',
      differs('noprune', 'parent images are always kept, and unused layers are always deleted'),
      honoured('platforms', 'one platform'),
    ),
  ),
  served(
    'GET /images/search',
    query(honoured('term limit', "searches this host's images, not a registry")),
    filters('is-automated is-official stars'),
  ),
  served('POST /images/prune', filters('dangling until label label!')),
  served(
    'POST /commit',
    query('container repo tag comment author pause changes'),
    'Cmd Entrypoint Env ExposedPorts Labels OnBuild Shell StopSignal User Volumes WorkingDir',
    HEALTHCHECK,
    noEffect(
      `ArgsEscaped AttachStdin AttachStdout AttachStderr Domainname Hostname Image MacAddress NetworkDisabled
       OpenStdin StdinOnce StopTimeout Tty`,
      'containers do not inherit these from an image',
    ),
  ),
  served('GET /distribution/{name*}/json', AUTH),
];

export const BUILDS: readonly Entry[] = [
  served(
    'POST /build',
    query(
      `buildargs cachefrom cpuperiod cpuquota cpusetcpus cpusetmems cpushares dockerfile extrahosts labels
       memory memswap networkmode nocache platform pull q remote shmsize t target ulimits`,
      noEffect('rm forcerm', 'as with BuildKit, there are no intermediate containers'),
      rejected('cgroupparent', 'limit the build with the memory and CPU options'),
      rejected('securityopt isolation=process isolation=hyperv', 'it requires Windows'),
      honoured('version=2', 'with or without a session'),
      honoured('outputs', 'with `version=2`'),
      rejectedLater('squash', 'experimental in Docker'),
    ),
    headers('X-Registry-Config', noEffect('Content-Type', 'the format is detected from the content')),
  ),
  served(
    'POST /build/prune',
    query('all keep-storage reserved-space max-used-space', rejected('min-free-space', 'use max-used-space')),
    filters(
      'until unused-for id parent type description inuse shared private',
      noEffect('label label!', 'cache records have no labels'),
    ),
  ),
  served('POST /session, POST /grpc, POST /build/cancel'),
];
