// Sends an A query to the embedded DNS server over TCP and prints the last address of the response.
// Arguments: name, mode. Mode "half-close" closes the sending side at once; a number waits that many milliseconds first.
import { connect } from 'node:net';

const [name, mode] = process.argv.slice(2);
const labels = name.split('.').flatMap((label) => [label.length, ...Buffer.from(label)]);
const query = [0, 7, 1, 0, 0, 1, 0, 0, 0, 0, 0, 0, ...labels, 0, 0, 1, 0, 1];
const message = Buffer.from([0, query.length, ...query]);
const socket = connect({ host: '127.0.0.11', port: 53 }, () =>
  mode === 'half-close' ? socket.end(message) : setTimeout(() => socket.write(message), Number(mode)),
);
socket.once('data', (response) => {
  console.log(response.subarray(-4).join('.'));
  socket.end();
});
