import type { ServiceSpec } from '@skep/model';
import { describe, expect, test } from 'vitest';

import { TestStore, aSpec } from '../../testing/test-store.ts';
import { createService, removeService, updateService } from '../services/service.ts';
import {
  setServiceCredentials,
  credentialsFor,
  removeRegistryCredentials,
  setRegistryCredentials,
} from './credentials.ts';

const HOST = 'registry.example.com';
const credentialsOf = (username: string) => ({ username, password: 'pw' });
const specWithImage = (image: string): ServiceSpec => aSpec('web', { task: { container: { image } } });

/** Returns the user or helper names of the credentials for an image, in order. */
const namesFor = (store: TestStore, image: string, serviceId = ''): (string | undefined)[] =>
  credentialsFor(store.view, { image, serviceId }).map(
    ({ credentials, helper }) => credentials?.username ?? helper,
  );

describe('cluster credentials', () => {
  test('match every image of their registry, most specific first', () => {
    const store = new TestStore();
    store.run((tx) =>
      setRegistryCredentials(tx, { registry: HOST, credentials: credentialsOf('all') }, store),
    );
    store.run((tx) =>
      setRegistryCredentials(tx, { registry: HOST, repositories: 'team', helper: 'ecr-login' }, store),
    );
    store.run((tx) =>
      setRegistryCredentials(tx, { registry: 'index.docker.io', credentials: credentialsOf('hub') }, store),
    );
    expect(namesFor(store, `${HOST}/team/web:1`)).toEqual(['ecr-login', 'all']);
    expect(namesFor(store, `${HOST}/team`)).toEqual(['ecr-login', 'all']);
    expect(namesFor(store, `${HOST}/teamwork`)).toEqual(['all']);
    expect(namesFor(store, 'nginx')).toEqual(['hub']);
    expect(namesFor(store, `${HOST}:5000/web`)).toEqual([]);
  });

  test('replace those for the same repositories, and can be removed', () => {
    const store = new TestStore();
    store.run((tx) =>
      setRegistryCredentials(tx, { registry: HOST, credentials: credentialsOf('old') }, store),
    );
    const { id } = store.run((tx) =>
      setRegistryCredentials(tx, { registry: HOST, credentials: credentialsOf('new') }, store),
    );
    expect(namesFor(store, `${HOST}/web`)).toEqual(['new']);
    store.run((tx) => removeRegistryCredentials(tx, id));
    expect(namesFor(store, `${HOST}/web`)).toEqual([]);
    expect(store.errorOf((tx) => removeRegistryCredentials(tx, id))).toMatch(
      /^not_found: registry credentials/,
    );
  });
});

describe('service credentials', () => {
  test('take precedence over cluster credentials, for that service only', () => {
    const store = new TestStore();
    const service = store.run((tx) => createService(tx, specWithImage(`${HOST}/web`), store));
    store.run((tx) =>
      setRegistryCredentials(
        tx,
        { registry: HOST, repositories: 'web', credentials: credentialsOf('cluster') },
        store,
      ),
    );
    store.run((tx) => {
      setServiceCredentials(tx, service, credentialsOf('own'), store);
    });
    expect(namesFor(store, `${HOST}/web`, service.id)).toEqual(['own', 'cluster']);
    expect(namesFor(store, `${HOST}/web`, 'another')).toEqual(['cluster']);
  });

  test('are kept while the current or previous spec uses the registry, and removed with the service', () => {
    const store = new TestStore();
    const service = store.run((tx) => createService(tx, specWithImage(`${HOST}/web`), store));
    store.run((tx) => {
      setServiceCredentials(tx, service, credentialsOf('own'), store);
    });
    const update = (image: string): void => {
      store.run((tx) => updateService(tx, { service: 'web', spec: specWithImage(image) }));
    };
    update(`${HOST}/web:2`);
    update('other.example.com/web');
    expect(namesFor(store, `${HOST}/web`, service.id)).toEqual(['own']);
    expect(namesFor(store, 'other.example.com/web', service.id)).toEqual([]);
    update('other.example.com/web:2');
    expect(store.view.count('login')).toBe(0);
    store.run((tx) => {
      setServiceCredentials(tx, tx.get('service', service.id)!, credentialsOf('own'), store);
    });
    store.run((tx) => removeService(tx, 'web'));
    expect(store.view.count('login')).toBe(0);
  });
});
