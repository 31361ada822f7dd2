/** A task that answers after `?ms=` with the request's body, and says when it began to listen. It exits at once on SIGTERM. */
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';

let listeningAtMs = 0;

createServer((request, response) => {
  const delayMs = Number(new URL(request.url ?? '', 'http://task').searchParams.get('ms'));
  const headers = { 'x-task': process.env['TASK'] ?? '', 'x-listening-at': listeningAtMs };
  response.writeHead(200, headers).flushHeaders();
  text(request).then(
    (body) => setTimeout(() => response.end(body), delayMs),
    () => undefined,
  );
}).listen(8080, () => (listeningAtMs = Date.now()));

process.on('SIGTERM', () => process.exit(0));
