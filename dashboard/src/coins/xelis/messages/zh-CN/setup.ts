import type { Translation } from "@/lib/translation";
import type * as english from "../setup";

export const setup = {
  official: (program) => `${program}（官方）`,
  noFlightSheet: "此挖矿软件没有 HiveOS 安装包。请选择 tnn-miner、SRBMiner-MULTI 或 Rigel。",
  tokenAsWorker: "官方挖矿软件使用的矿机名称（该软件没有密码选项）",
  copyWorker: "复制矿机名称",
  wallet: {
    how: "在此设备上打开 Genesix 0.2.0 或 xelis_wallet 并启用 XSWD。低于 1.24.0 版的钱包会接受来自整个网络的连接，请先升级。",
    sign: "用钱包签名",
    stop: "停止等待",
    purpose: "对一条消息签名，向矿池证明您拥有某个地址。不会转移任何币。",
    stages: {
      connecting: "正在连接钱包。如果浏览器询问，请允许其连接此设备。",
      introducing: "请在钱包中批准连接请求。",
      signing: "请在钱包中批准签名请求。",
    },
    problems: {
      absent:
        "无法连接钱包。可能是钱包未打开、XSWD 未启用，或浏览器阻止了连接。您随时可以改用下方的命令。",
      closed: "钱包在签名前关闭了连接。",
      denied: "请求已在钱包中被拒绝。",
      refused: (detail) => `钱包拒绝了请求：${detail}`,
      garbled: "钱包返回了无效响应。请改用下方的命令。",
      stopped: "钱包未对消息签名。",
    },
  },
  sign_how:
    "您可以使用钱包 RPC 服务的 sign_data 方法签名。启动钱包时加上 --rpc-bind-address 127.0.0.1:8081，并自行设定用户名和密码（--rpc-username、--rpc-password）。然后在同一台机器上运行此命令，将 USER 替换为该用户名。命令会提示输入密码。",
  sign_shell: "此命令适用于 Linux 或 macOS 的 shell。在 Windows 上请使用 WSL 或 Git Bash。",
  signatureHint: "粘贴签名（128 位十六进制数字）或完整的响应。",
  notHex: "签名只能包含字符 0–9 和 a–f。",
  wrongLength: (digits) => `签名必须是 128 位十六进制数字，当前为 ${digits} 位。`,
} satisfies Translation<typeof english.setup>;
