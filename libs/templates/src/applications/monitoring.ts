import { sqliteHooks } from '../backup.ts';
import { UPTIME_KUMA_SETUP } from '../first-start.ts';
import { INITIAL_PASSWORD, NODE, password, port, type Template } from '../template.ts';
import { webApplication } from '../variants.ts';

export const uptimeKuma: Template = webApplication(
  { example: 'status.example.com' },
  {
    name: 'uptime-kuma',
    title: 'Uptime Kuma',
    category: 'monitoring',
    keywords: ['status', 'availability', 'alerts'],
    homepage: 'https://github.com/louislam/uptime-kuma',
    about: {
      en: 'Uptime monitoring and alerts for websites and services. Sign in as "admin".',
      fr: 'Supervision de la disponibilité des sites et services, avec alertes. Connectez-vous avec le compte « admin ».',
    },
    questions: [port(3001), NODE, INITIAL_PASSWORD],
    source: `services:
  kuma:
    image: louislam/uptime-kuma:2.5.8
    environment:
      UPTIME_KUMA_DB_TYPE: sqlite
    secrets: [admin_password]
    ${UPTIME_KUMA_SETUP}
-   ports:
-     - "$PORT:3001"
    volumes:
      - data:/app/data
      - backup:/backup
    healthcheck:
      test: [CMD, /app/extra/healthcheck]
      interval: 30s
      start_period: 2m
    deploy:
      labels:
        ${sqliteHooks('/app/data', 'kuma.db')}
+       skep.domain: $HTTPS_DOMAIN
+       skep.domain.port: "3001"
      placement:
        constraints: [node.hostname == $NODE]

secrets:
  admin_password:
    environment: PASSWORD

volumes:
  data:
  backup:
`,
  },
);

interface Chart {
  readonly title: string;
  /** A Grafana unit ID. */
  readonly unit: string;
  /** PromQL that returns one series per exporter. */
  readonly query: string;
}

const CHARTS: readonly Chart[] = [
  {
    title: 'CPU',
    unit: 'percentunit',
    query: '1 - avg by (instance) (rate(node_cpu_seconds_total{mode="idle"}[2m]))',
  },
  {
    title: 'Memory',
    unit: 'percentunit',
    query: '1 - node_memory_MemAvailable_bytes / node_memory_MemTotal_bytes',
  },
  { title: 'Load', unit: 'short', query: 'node_load1' },
  {
    title: 'Disk I/O (read and write)',
    unit: 'Bps',
    query:
      'sum by (instance) (rate(node_disk_read_bytes_total[2m]) + rate(node_disk_written_bytes_total[2m]))',
  },
];

/** Returns a panel with one series per node. Series are labelled by hostname, because exporter addresses change. */
function panelOf({ title, unit, query }: Chart, index: number): string {
  return JSON.stringify({
    id: index + 1,
    type: 'timeseries',
    title,
    gridPos: { x: (index % 2) * 12, y: Math.floor(index / 2) * 9, w: 12, h: 9 },
    datasource: { type: 'prometheus', uid: 'prometheus' },
    fieldConfig: { defaults: { unit, min: 0 }, overrides: [] },
    targets: [
      {
        refId: 'A',
        expr: `(${query}) * on (instance) group_left (nodename) node_uname_info`,
        legendFormat: '{{nodename}}',
      },
    ],
  });
}

/** Indented for the `content` block of its config. */
const DASHBOARD = [
  '{ "uid": "nodes", "title": "Nodes", "schemaVersion": 39, "refresh": "30s",',
  '  "time": { "from": "now-6h", "to": "now" },',
  '  "panels": [',
  CHARTS.map((chart, index) => `    ${panelOf(chart, index)}`).join(',\n      '),
  '  ] }',
].join('\n      ');

export const grafana: Template = webApplication(
  { example: 'grafana.example.com' },
  {
    name: 'grafana',
    title: 'Grafana, Prometheus',
    category: 'monitoring',
    keywords: ['prometheus', 'metrics', 'dashboard', 'graphs'],
    homepage: 'https://grafana.com',
    about: {
      en: 'Dashboards for the CPU, memory and disk usage of every node, with Prometheus. Sign in as "admin".',
      fr: 'Tableaux de bord CPU, mémoire et disque de chaque nœud, avec Prometheus. Connectez-vous avec le compte « admin ».',
    },
    questions: [port(3002), NODE, password('Admin password', 'Mot de passe admin')],
    source: `services:
  grafana:
    image: grafana/grafana:13.2.4
    environment:
      GF_SECURITY_ADMIN_PASSWORD__FILE: /run/secrets/admin_password
      GF_DASHBOARDS_DEFAULT_HOME_DASHBOARD_PATH: /etc/grafana/dashboards/nodes.json
+     GF_SERVER_DOMAIN: $HTTPS_DOMAIN
+     GF_SERVER_ROOT_URL: https://$HTTPS_DOMAIN/
    secrets: [admin_password]
    configs:
      - source: datasource
        target: /etc/grafana/provisioning/datasources/prometheus.yaml
      - source: dashboards
        target: /etc/grafana/provisioning/dashboards/nodes.yaml
      - source: nodes
        target: /etc/grafana/dashboards/nodes.json
-   ports:
-     - "$PORT:3000"
    volumes:
      - charts:/var/lib/grafana
    healthcheck:
      test: [CMD, wget, -q, -O, /dev/null, "http://127.0.0.1:3000/api/health"]
      interval: 15s
      start_period: 2m
    deploy:
+     labels:
+       skep.domain: $HTTPS_DOMAIN
+       skep.domain.port: "3000"
      placement:
        constraints: [node.hostname == $NODE]

  prometheus:
    image: prom/prometheus:v3.13.4
    configs:
      - source: prometheus
        target: /etc/prometheus/prometheus.yml
    volumes:
      - samples:/prometheus
    healthcheck:
      test: [CMD, wget, -q, -O, /dev/null, "http://127.0.0.1:9090/-/healthy"]
      interval: 15s
      start_period: 1m
    deploy:
      placement:
        constraints: [node.hostname == $NODE]

  node:
    image: prom/node-exporter:v1.12.1
    # The dashboard labels each node with this name.
    hostname: "{{.Node.Hostname}}"
    healthcheck:
      test: [CMD, wget, -q, -O, /dev/null, "http://127.0.0.1:9100/"]
      interval: 30s
      start_period: 30s
    deploy:
      mode: global

configs:
  datasource:
    content: |
      apiVersion: 1
      datasources:
        - name: Prometheus
          uid: prometheus
          type: prometheus
          url: http://prometheus:9090
          isDefault: true
  dashboards:
    content: |
      apiVersion: 1
      providers:
        - name: nodes
          type: file
          options:
            path: /etc/grafana/dashboards
  nodes:
    content: |
      ${DASHBOARD}
  prometheus:
    content: |
      global:
        scrape_interval: 15s
      scrape_configs:
        - job_name: nodes
          dns_sd_configs:
            - names: [tasks.node]
              type: A
              port: 9100

secrets:
  admin_password:
    environment: PASSWORD

volumes:
  charts:
  samples:
`,
  },
);
