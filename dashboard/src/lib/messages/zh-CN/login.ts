import type { Translation } from "../../translation";
import type * as english from "../login";

export const login = {
  name: "用户名",
  orMailbox: "也可使用已验证的邮箱地址。",
  password: "密码",
  showPassword: "显示密码",
  submit: "登录",
  code: "验证码",
  codeHint: "请输入身份验证器中的 6 位验证码，或一个恢复码。",
  wrongFactor: "验证码或通行密钥未通过验证。每个验证码只能使用一次，请等待身份验证器生成下一个。",
  secondFactor: "此账户已开启双重验证（2FA）。",
  passkey: {
    use: "使用通行密钥",
    notGiven: "未获取到通行密钥。请求已取消或超时，或此设备没有通行密钥。",
    problems: {
      InvalidStateError: "此设备已有您账户的通行密钥。",
      SecurityError: "本矿池的通行密钥注册在其他域名下。",
      NotSupportedError: "此设备不支持所需的通行密钥类型。",
    },
  },
  stepUp: {
    title: "确认身份",
    text: "请再次验证身份以继续。五分钟内不会再次询问。",
    submit: "确认",
    declined: "您未确认身份，操作已取消。",
  },
  noAnswer: "矿池在此网址无响应，请稍后重试。",
} satisfies Translation<typeof english.login>;
