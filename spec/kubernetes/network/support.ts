/** How the fields of Services, Ingresses and NetworkPolicies are converted. */
import { idle, ignored, refused, translated, yes } from '../support.ts';
import type { SupportTable, SupportTables } from '../support.ts';

const service: SupportTable = {
  'spec.allocateLoadBalancerNodePorts': idle(),
  'spec.clusterIP': translated('None is honoured; the cluster assigns addresses itself'),
  'spec.clusterIPs': idle('the same as clusterIP'),
  'spec.externalIPs': ignored('use the type LoadBalancer, which listens on all nodes'),
  'spec.externalName': yes,
  'spec.externalTrafficPolicy': ignored(
    "every node forwards connections, so pods do not see the client's address",
    'Cluster',
  ),
  'spec.healthCheckNodePort': idle(),
  'spec.internalTrafficPolicy': ignored('connections go to the pods on all nodes', 'Cluster'),
  'spec.ipFamilies': idle(),
  'spec.ipFamilyPolicy': idle(),
  'spec.loadBalancerClass': refused(
    'the ports would be open on all nodes: remove it to accept that',
  ),
  'spec.loadBalancerIP': translated(
    'becomes a floating address; the ports are open on the nodes too',
  ),
  'spec.loadBalancerSourceRanges': refused('published ports are open to every client'),
  'spec.ports': yes,
  'spec.ports[].appProtocol': translated('h2c and https are the protocol of routes'),
  'spec.ports[].nodePort': translated('the published port of a NodePort Service'),
  'spec.publishNotReadyAddresses': translated('honoured for headless Services'),
  'spec.selector': translated('matched against the workloads of the same stack'),
  'spec.sessionAffinity': translated('applies to all Services of the workload, with a warning'),
  'spec.sessionAffinityConfig': yes,
  'spec.trafficDistribution': idle(),
  'spec.type': translated('NodePort and LoadBalancer publish ports on all nodes'),
};

const ingress: SupportTable = {
  'spec.defaultBackend': translated("a route for the rest of each rule's host"),
  'spec.ingressClassName': translated('the same proxy serves all; internal classes are refused'),
  'spec.rules': translated('routes; each rule needs a host'),
  'spec.rules[].http.paths[].backend.resource': refused('use a Service'),
  'spec.rules[].http.paths[].pathType': translated('every path is a prefix'),
  'spec.tls': translated('HTTPS, with the certificate in the Secret or one that the cluster gets'),
};

const networkPolicy: SupportTable = {
  'spec.egress[].to': yes,
  'spec.egress[].ports': yes,
  'spec.egress[].ports[].port': translated(
    'a name is looked up in the workloads of the same stack',
  ),
  'spec.ingress[].from': yes,
  'spec.ingress[].ports': yes,
  'spec.podSelector': translated('matched against the workloads of the same stack'),
  'spec.policyTypes': yes,
};

export const networkTables: SupportTables = {
  Service: service,
  Ingress: ingress,
  NetworkPolicy: networkPolicy,
};
