/** The usual ports of protocols other than HTTP. A route never selects one automatically. */
const NON_HTTP_PORTS: Readonly<Record<string, readonly number[]>> = {
  FTP: [21],
  SSH: [22, 2222],
  SMTP: [25, 465, 587, 1025],
  DNS: [53, 853],
  POP3: [110, 995],
  IMAP: [143, 993],
  LDAP: [389, 636],
  MQTT: [1883, 8883],
  RTMP: [1935],
  MySQL: [3306],
  NATS: [4222],
  PostgreSQL: [5432],
  AMQP: [5671, 5672],
  Redis: [6379],
  BitTorrent: [6881, 51_413],
  Syncthing: [22_000],
  MongoDB: [27_017],
};

const PROTOCOLS = new Map(
  Object.entries(NON_HTTP_PORTS).flatMap(([name, ports]) => ports.map((port) => [port, name] as const)),
);

export const nonHttpProtocolOf = (port: number): string | undefined => PROTOCOLS.get(port);
