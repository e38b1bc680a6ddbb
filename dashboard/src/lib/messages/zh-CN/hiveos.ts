import { coin } from "@/coins/current";
import type { Translation } from "../../translation";
import type * as english from "../hiveos";

export const hiveos = {
  system: "系统",
  commandLine: "命令行",
  name: "HiveOS",
  title: "飞行表",
  get intro() {
    return `在 HiveOS 中用您的地址添加 ${coin.symbol} 钱包，并按以下内容创建飞行表。`;
  },
  config: "然后打开 Setup Miner Config，填入以下内容。",
  templates:
    "HiveOS 会将 %WAL% 替换为钱包地址，将 %WORKER_NAME% 替换为各矿机的名称。矿机名称请勿包含空格。",
  installation: (miner) => `粘贴 ${miner} 最新版本的 HiveOS 安装包链接。`,
  copy: (field) => `复制 ${field}`,
} satisfies Translation<typeof english.hiveos>;
