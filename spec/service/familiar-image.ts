/** The name that Docker's Go client sends for an image: without `docker.io/library/`, and with a tag or a digest. */
export function familiarImage(image: string): string {
  const short = image.replace(/^(?:(?:index\.)?docker\.io\/)?(?:library\/(?!.*\/))?/, '');
  return /[:@][^/]*$/.test(short) ? short : `${short}:latest`;
}
