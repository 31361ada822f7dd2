/** Node's HTTP modules. Importing them would also load `fetch` and `WebSocket`, which take 6 MiB. */
export const http = process.getBuiltinModule('node:http');
export const https = process.getBuiltinModule('node:https');
