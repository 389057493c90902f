import { spawnSync } from 'node:child_process';

import { afterAll, beforeAll, describe, expect, test } from 'vitest';

import { SwarmdFixture, hasDockerCli } from '../testing/swarmd-fixture.ts';

/** The system Python, which has Debian's python3-docker. */
const PYTHON = '/usr/bin/python3';
const hasDockerPy = hasDockerCli() && spawnSync(PYTHON, ['-c', 'import docker']).status === 0;

const PRELUDE = `
import docker, io, json, tarfile, threading, time
client = docker.from_env(timeout=30)
def tar(**files):
    packed = io.BytesIO()
    with tarfile.open(fileobj=packed, mode='w') as archive:
        for name, content in files.items():
            entry = tarfile.TarInfo(name)
            entry.size = len(content)
            archive.addfile(entry, io.BytesIO(content.encode()))
    packed.seek(0)
    return packed
def refusal(call):
    try:
        call()
    except docker.errors.APIError as error:
        return [type(error).__name__, error.status_code, error.explanation]
`;

/** docker-py is the client behind Ansible, docker-compose 1 and many scripts. */
describe.skipIf(!hasDockerPy)('docker-py', () => {
  let host: SwarmdFixture;

  beforeAll(async () => {
    host = await SwarmdFixture.start();
  });

  afterAll(async () => {
    await host.stop();
  });

  /** Runs a script and returns the value that it assigns to its variable `result`. */
  async function python(script: string): Promise<unknown> {
    const result = await host.client(PYTHON, ['-'], {
      input: `${PRELUDE}${script}\nprint(json.dumps(result))\n`,
      timeoutMs: 60_000,
    });
    expect(result, result.stderr).toMatchObject({ code: 0 });
    return JSON.parse(result.stdout);
  }

  test('run returns the output, and errors raise the matching exception', async () => {
    const output = await python(`
result = [client.containers.run('busybox', ['echo', 'hello'], remove=True).decode()]
try:
    client.containers.run('busybox', 'sh -c "echo bad >&2; exit 3"', remove=True)
except docker.errors.ContainerError as error:
    result += [error.exit_status, error.stderr.decode()]
for call in [lambda: client.containers.get('nosuch'), lambda: client.images.get('nosuch'),
             lambda: client.networks.get('nosuch'), lambda: client.volumes.get('nosuch')]:
    result.append(refusal(call)[:2])
`);
    expect(output).toEqual([
      'hello\n',
      3,
      'bad\n',
      ['NotFound', 404],
      ['ImageNotFound', 404],
      ['NotFound', 404],
      ['NotFound', 404],
    ]);
  });

  test('a detached container supports logs, exec, archives, stats, top and state changes', async () => {
    const output = await python(`
box = client.containers.run('busybox', 'sh -c "echo one; echo two; exec sleep 1000"', name='box', detach=True,
    environment={'A': '1'}, labels={'x': 'y'}, mem_limit='64m', ports={'80/tcp': 8080})
result = {'follows': [next(line) for line in [box.logs(stream=True, follow=True)] for _ in range(1)][0].decode()}
code, (out, err) = box.exec_run(['sh', '-c', 'echo $A$B; echo oops >&2; exit 5'], environment={'B': '2'}, demux=True)
result['exec'] = [code, out.decode(), err.decode()]
result['terminal'] = box.exec_run('tty', tty=True).output.decode()
result['streamed'] = b''.join(box.exec_run('seq 3', stream=True).output).decode()
result['put'] = box.put_archive('/tmp', tar(sent='content'))
chunks, stat = box.get_archive('/tmp/sent')
result['got'] = [tarfile.open(fileobj=io.BytesIO(b''.join(chunks))).extractfile('sent').read().decode(), stat['size']]
stats = box.stats(stream=False)
result['stats'] = [stats['memory_stats']['limit'], stats['pids_stats']['current']]
result['top'] = [row[-1] for row in box.top()['Processes']]
# In a container of its own: a check that runs just then is one of its container's processes.
checked = client.containers.run('busybox', 'sleep 1000', detach=True,
    healthcheck={'test': ['CMD', 'true'], 'interval': 200_000_000})
for _ in range(50):
    checked.reload()
    if checked.attrs['State']['Health']['Status'] != 'starting': break
    time.sleep(0.1)
result['health'] = checked.attrs['State']['Health']['Status']
checked.remove(force=True)
box.reload(); result['ports'] = box.ports['80/tcp'][0]['HostPort']
result['found'] = [found.name for found in client.containers.list(filters={'label': 'x=y', 'status': 'running'})]
box.pause(); box.reload(); result['states'] = [box.status]
box.unpause(); box.stop(timeout=0); box.reload(); result['states'].append(box.status)
result['code'] = box.wait()['StatusCode']
box.start(); result['running'] = refusal(box.remove)[1]
box.remove(force=True, v=True)
result['left'] = len(client.containers.list(all=True))
`);
    expect(output).toEqual({
      follows: 'one\n',
      exec: [5, '12\n', 'oops\n'],
      terminal: expect.stringMatching(/^\/dev\/(pts\/\d+|console)\r\n$/) as string,
      streamed: '1\n2\n3\n',
      put: true,
      got: ['content', 7],
      stats: [67_108_864, 1],
      top: ['sleep 1000'],
      health: 'healthy',
      ports: '8080',
      found: ['box'],
      states: ['paused', 'exited'],
      code: 137,
      running: 409,
      left: 0,
    });
  });

  test('exec and attach sockets are bidirectional', async () => {
    const output = await python(`
def talk(socket):
    raw = socket._sock
    raw.sendall(b'typed\\n')
    received = b''
    while b'typed' not in received:
        received += raw.recv(4096)
    socket.close()
    return received[8:].decode()
box = client.containers.run('busybox', 'cat', detach=True, stdin_open=True)
result = [
    talk(box.exec_run('cat', stdin=True, socket=True).output),
    talk(box.attach_socket(params={'stdin': 1, 'stdout': 1, 'stream': 1})),
]
box.remove(force=True)
`);
    expect(output).toEqual(['typed\n', 'typed\n']);
  });

  test('images are built, tagged, saved, loaded, committed and removed', async () => {
    const output = await python(`
context = tar(Dockerfile='FROM busybox\\nARG WORD\\nLABEL a=b\\nRUN echo $WORD > /word\\nCMD cat /word', other='')
image, log = client.images.build(fileobj=context, custom_context=True, tag='made:1', buildargs={'WORD': 'built'}, rm=True)
result = {'said': any('Successfully built' in line.get('stream', '') for line in log), 'labels': image.labels}
result['ran'] = client.containers.run('made:1', remove=True).decode()
try:
    client.images.build(fileobj=io.BytesIO(b'FROM busybox\\nRUN exit 4'), rm=True)
except docker.errors.BuildError as error:
    result['failed'] = str(error)
image.tag('made', '2')
archive = b''.join(client.images.get('made:2').save(named='made:2'))
client.images.remove('made:1'); client.images.remove('made:2')
result['loaded'] = [loaded.tags for loaded in client.images.load(archive)]
box = client.containers.create('made:2')
result['committed'] = box.commit('made', '3', changes='ENV C=3').attrs['Config']['Env'][-1]
box.remove()
result['history'] = client.images.get('made:3').history()[0]['Tags']
for tag in ['made:2', 'made:3']: client.images.remove(tag)
result['left'] = [image.tags for image in client.images.list()]
`);
    expect(output).toEqual({
      said: true,
      labels: { a: 'b' },
      ran: 'built\n',
      failed: "The command '/bin/sh -c exit 4' returned a non-zero code: 4",
      loaded: [['made:2']],
      committed: 'C=3',
      history: ['made:3'],
      left: [['busybox:latest']],
    });
  });

  test('manages networks and volumes, and reports their events', async () => {
    const output = await python(`
since = time.time()
inside = client.networks.create('inside', driver='bridge', labels={'a': 'b'},
    ipam=docker.types.IPAMConfig(pool_configs=[docker.types.IPAMPool(subnet='10.77.0.0/24')]))
data = client.volumes.create('data', labels={'a': 'b'})
db = client.containers.run('busybox', 'sh -c "echo kept > /data/file; exec sleep 1000"', name='db', detach=True,
    volumes={'data': {'bind': '/data', 'mode': 'rw'}})
inside.connect(db, aliases=['store'], ipv4_address='10.77.0.9')
ping = client.containers.run('busybox', 'ping -c1 -W2 store', network='inside', remove=True).decode()
kept = client.containers.run('busybox', 'cat /data/file', volumes=['data:/data:ro'], remove=True).decode()
result = {'ping': '10.77.0.9' in ping, 'kept': kept}
inside.reload(); result['members'] = [member.name for member in inside.containers]
result['busy'] = refusal(inside.remove)[1]
inside.disconnect(db)
db.remove(force=True); inside.remove(); data.remove()
seen = client.events(since=since, until=time.time() + 1, decode=True, filters={'type': ['network', 'volume']})
result['events'] = sorted({event['Type'] + ' ' + event['Action'] for event in seen})
result['pruned'] = [sorted(part.prune()) for part in [client.containers, client.networks, client.volumes]]
`);
    expect(output).toEqual({
      ping: true,
      kept: 'kept\n',
      members: ['db'],
      busy: 403,
      events: [
        'network connect',
        'network create',
        'network destroy',
        'network disconnect',
        'volume create',
        'volume destroy',
        'volume mount',
        'volume unmount',
      ],
      pruned: [
        ['ContainersDeleted', 'SpaceReclaimed'],
        ['NetworksDeleted'],
        ['SpaceReclaimed', 'VolumesDeleted'],
      ],
    });
  });

  test('reports ping, version, info and disk usage', async () => {
    const output = await python(`
usage = client.df()
result = [client.ping(), client.version()['Os'], client.info()['OSType'], sorted(usage)]
`);
    expect(output).toEqual([
      true,
      'linux',
      'linux',
      ['BuildCache', 'Containers', 'Images', 'LayersSize', 'Volumes'],
    ]);
  });

  test('reports an unknown log driver, the runtime and the parent of a commit as Docker does', async () => {
    const output = await python(`
result = [refusal(lambda: client.containers.create('busybox', log_config={'type': 'asdf'}))[2]]
box = client.containers.get(client.api.create_container('busybox', runtime='runc')['Id'])
child = box.commit('child')
built, _ = client.images.build(fileobj=io.BytesIO(b'FROM child\\nENV A=1'))
result += [box.attrs['HostConfig']['Runtime'], child.attrs['Parent'] == box.image.id, built.attrs['Parent']]
box.remove()
`);
    expect(output).toEqual(["logger: no log driver named 'asdf' is registered", 'runc', true, '']);
  });

  test('cache_from replaces the local cache', async () => {
    const output = await python(`
def hits(**options):
    _, log = client.images.build(fileobj=io.BytesIO(b'FROM busybox\\nENV B=2\\nRUN touch /b'), **options)
    return sum('Using cache' in line.get('stream', '') for line in log)
result = [hits(tag='first'), hits(cache_from=['first']), hits(cache_from=['nosuch']), hits()]
`);
    expect(output).toEqual([0, 2, 0, 2]);
  });

  test('accepts but does not assign an address in an unused IPv6 subnet', async () => {
    const output = await python(`
network = client.networks.create('unused', ipam=docker.types.IPAMConfig(pool_configs=[docker.types.IPAMPool(subnet='fd00:9::/64')]))
box = client.containers.run('busybox', 'sleep 1000', detach=True)
network.connect(box, ipv6_address='fd00:9::9')
box.restart(timeout=0); box.reload()
endpoint = box.attrs['NetworkSettings']['Networks']['unused']
result = [endpoint['IPAMConfig']['IPv6Address'], endpoint['GlobalIPv6Address']]
box.remove(force=True); network.remove()
`);
    expect(output).toEqual(['fd00:9::9', '']);
  });
});
