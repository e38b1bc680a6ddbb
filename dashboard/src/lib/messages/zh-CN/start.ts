import { coin } from "@/coins/current";
import type { Translation } from "../../translation";
import type * as english from "../start";

export const start = {
  title: "开始挖矿",
  intro: "无需注册。输入地址，复制命令，然后在下方等待您的首个份额。",
  form: "挖矿配置",
  linkedAddress: "链接中的地址",
  linkedHint: "如果这不是您的地址，请替换为您钱包中的地址。",
  linkedWarning: (address) => `收益将支付到 ${address}，该地址来自链接。请确认它属于您。`,
  get address() {
    return `您的 ${coin.display_name} 地址`;
  },
  get addressHint() {
    return `请从 ${coin.display_name} 钱包中复制。该地址用于收款，也用于查找您的矿工页面。`;
  },
  get getWallet() {
    return `获取 ${coin.display_name} 钱包`;
  },
  worker: "矿机名称",
  workerHint: "任取一个名称，用于识别这台矿机。",
  badWorker: "最多 32 个英文字母、数字、连字符或下划线。",
  program: "挖矿软件",
  device: "挖矿设备",
  advanced: "高级选项",
  visibility: {
    listed:
      "任何人都能看到您的地址、余额、支付记录和矿机名称。您可以凭钱包签名，在矿工页面的设置中将地址从公开列表中隐藏。",
    hidden: "本矿池不公开矿工列表，但任何知道您地址的人都能看到其余额、支付记录和矿机名称。",
  },
  fiat: (providers) => `如需改用 ${providers} 收款，请在提交首个份额后将地址添加到账户。`,
  node: "地区",
  automatic: "自动",
  anyNode: (id) => `节点 ${id}`,
  difficulty: "固定难度",
  difficultyHint: "留空则自动调整（推荐）。",
  badDifficulty: "请输入大于零的整数。",
  scheme: "收益模式",
  command: {
    title: "命令",
    copy: "复制命令",
    download: (name) => `下载 ${name}`,
    yours: "YOUR_ADDRESS",
    placeholder: "输入您的地址以补全命令。",
    backup: "添加以下备用地址，节点离线时矿机即可自动切换：",
    backupWithScheme:
      "添加以下备用地址，并为每个地址设置相同的收益模式选项，节点离线时矿机即可自动切换：",
    systems:
      "在 Linux 上，如果挖矿软件位于当前目录，请在命令前加上 ./。在 Windows 上，请将命令保存为 .bat 文件，放在挖矿软件的目录中。",
  },
  notOffered: "此地区没有该挖矿软件支持的端口。请在“高级选项”中选择其他软件或地区。",
  endpoints: {
    title: "连接信息",
    intro: "请使用最近的地区，并另加一个作为备用。",
    introPool: "请使用自动地址，它会指向正常运行的节点；其余地址可作为备用。",
    introSingleNode: "请使用挖矿软件所支持协议的地址。",
    columns: {
      node: "地区",
      protocol: "协议",
      address: "地址",
      difficulty: "初始难度",
    },
    tls: "TLS",
    copy: "复制地址",
    none: "矿池尚未公布连接信息，请联系矿池运营方。",
  },
  waiting: {
    title: "您的首个份额",
    idle: "输入地址并启动挖矿软件，即可看到首个份额。",
    waiting: "正在等待首个份额…",
    waitingText: (address) => `正在监测 ${address}。本页会自动更新。`,
    arrived: "份额已接受！",
    arrivedText: (worker, difficulty) =>
      `来自“${worker}”的份额${difficulty ? `（难度 ${difficulty}）` : ""}已保存，将会计入。`,
    known: "此地址已在本矿池挖矿。",
    knownText: (workers) => `目前有 ${workers} 台矿机。新份额会自动显示在这里。`,
    open: "打开矿工页面",
  },
  qr: "在手机上打开",
} satisfies Translation<typeof english.start>;
