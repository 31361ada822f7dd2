version: "3.9"
services:
  web:
    image: blog:1
    networks: [edge, back]
    configs: [banner]
networks:
  edge: {external: true}
  back: {external: true, name: shop_back}
configs:
  banner: {external: true}
