import { coin } from "@/coins/current";
import type { Translation } from "../../translation";
import type * as english from "../reference";

export const reference = {
  title: "API",
  intro: "本站所有数据均来自公开的 REST API，各节点完全相同，无需 API 密钥。各接口的说明为英文。",
  download: "OpenAPI 文档",
  base: "基础 URL",
  conventions: {
    title: "约定",
    get items() {
      return [
        `金额（_atomic）是以最小单位表示的十进制字符串：1 ${coin.symbol} 为 ${10n ** BigInt(coin.decimals)}。工作量和难度超出浮点数的精度，因此也是十进制字符串。`,
        "时间戳（_ms）是自 Unix 纪元起的毫秒数。哈希为 64 位十六进制数字。比率是向下取整的十进制字符串。",
        "每个响应都包含读取时的日志索引（index 字段和 x-raftpool-index 响应头）。将其作为 min_index= 传给其他节点，该节点会等到同步至此再响应。",
        "分页时，按时间排序的列表将 next_before 作为 ?before= 传入，按名称排序的列表将 next_after 作为 ?after= 传入。",
        "错误使用 application/problem+json 格式，包含供程序读取的 code 和供人阅读的 detail。",
      ];
    },
  },
  parameters: "参数",
  required: "必填",
  answers: "响应",
  body: "请求体",
  fields: "响应字段",
  curl: "复制命令",
  search: "按路径或关键词筛选",
  nothing: "没有匹配的接口。",
  groups: {
    pool: "矿池",
    network: "网络",
    nodes: "节点",
    blocks: "区块",
    payouts: "支付",
    miners: "矿工",
    owners: "地址所有者",
    accounts: "账户",
    groups: "矿机分组",
    notices: "通知",
    books: "账本",
    events: "事件",
    sessions: "会话",
  },
  statuses: {
    "200": "成功",
    "201": "已创建",
    "202": "已接受",
    "204": "成功，无内容",
    "400": "参数、路径或请求体无效",
    "401": "需要身份验证，或签名无效",
    "403": "此会话或令牌没有权限，或需要重新验证身份",
    "404": "未找到",
    "409": "被账本拒绝，原因见响应",
    "429": "请求过于频繁",
    "503": "此节点不可用，请尝试其他节点",
    "504": "结果未知，请核实后再重试",
  },
} satisfies Translation<typeof english.reference>;
