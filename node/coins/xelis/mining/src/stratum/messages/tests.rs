use raftpool_ledger::command::RejectReason;

use super::*;

fn call(line: &str) -> Call {
    parse(line).unwrap().call
}

fn text(write: impl FnOnce(&mut BytesMut)) -> String {
    let mut out = BytesMut::new();
    write(&mut out);
    String::from_utf8(out.to_vec()).unwrap()
}

#[test]
fn ids_are_echoed_verbatim() {
    for id in ["0", "1", "-3", "18446744073709551615", "340282366920938463463374607431768211456"]
        .into_iter()
        .chain(["1.50", "null", "\"a\\u0041\"", "\"\""])
    {
        let request = parse(&format!(r#"{{"id": {id} ,"method":"mining.ping"}}"#)).unwrap();
        let response = text(|out| write_result(out, &request.id, &true, false));
        assert_eq!(response, format!("{{\"id\":{id},\"result\":true}}\n"));
    }
    assert!(parse(r#"{"method":"mining.ping"}"#).unwrap().id.is_null());
    for id in ["[1]", "{}", "true"] {
        assert!(parse(&format!(r#"{{"id":{id},"method":"mining.ping"}}"#)).is_err(), "{id}");
    }
    let with_rpc_id = parse(r#"{"rpc_id":7,"method":"mining.submit","params":[]}"#).unwrap();
    assert_eq!(
        text(|out| write_pong(out, &with_rpc_id.id)),
        "{\"id\":7,\"method\":\"mining.pong\"}\n"
    );
    let long = format!(r#"{{"id":"{}","method":"mining.ping"}}"#, "i".repeat(1000));
    assert!(parse(&long).is_err());
}

#[test]
fn non_requests_are_rejected() {
    let deep =
        format!(r#"{{"id":1,"method":"x","params":{}{}}}"#, "[".repeat(5000), "]".repeat(5000));
    for line in
        ["", "{", "[]", "1", "GET / HTTP/1.1", "{\"id\":1,}", r#"{"id":1,"method":7}"#, &deep]
    {
        assert!(parse(line).is_err(), "{line}");
    }
}

#[test]
fn subscribe_parses_all_variants() {
    let v3 = Some(vec!["xel/v3".to_owned()]);
    for (more, agent, algorithms) in [
        (r#","params":["Agent/1.0",["xel/v3"]]"#, "Agent/1.0", &v3),
        (r#","jsonrpc":"2.0","params":["A",null,["xel/v3"]]"#, "A", &v3),
        (r#","params":[]"#, "", &None),
        ("", "", &None),
        (r#","params":["a\nb"]"#, "ab", &None),
    ] {
        let line = format!(r#"{{"id":1,"method":"mining.subscribe"{more}}}"#);
        let (agent, algorithms) = (agent.to_owned(), algorithms.clone());
        assert_eq!(call(&line), Call::Subscribe { agent, algorithms }, "{line}");
    }
}

#[test]
fn authorize_with_one_two_or_three_parameters() {
    for (params, user, worker, password) in [
        (r#"["a"]"#, "a", None, None),
        (r#"["a","x"]"#, "a", None, Some("x")),
        (r#"["a","w","x"]"#, "a", Some("w"), Some("x")),
        (r#"["a","w","x",1,2]"#, "a", Some("w"), Some("x")),
        ("[]", "", None, None),
    ] {
        let line = format!(r#"{{"id":2,"method":"mining.authorize","params":{params}}}"#);
        let expected = Call::Authorize {
            user: user.into(),
            worker: worker.map(Into::into),
            password: password.map(Into::into),
        };
        assert_eq!(call(&line), expected, "{params}");
    }
}

#[test]
fn submit_parses_all_nonce_formats_and_rejects_invalid_params() {
    let submit = |params: &str| match call(&format!(
        r#"{{"id":4,"method":"mining.submit","params":{params}}}"#
    )) {
        Call::Submit(result) => result,
        other => panic!("{other:?}"),
    };
    for (params, job, nonce) in [
        (r#"["w","1f","000000000000000a"]"#, 0x1f, 0x0a),
        (r#"["w","000000000000001F","a"]"#, 0x1f, 0x0a),
        (r#"["w","1f","0x0A"]"#, 0x1f, 0x0a),
        (r#"["w","1f","0a","extra",1]"#, 0x1f, 0x0a),
        (r#"["w",12,"1"]"#, 0x12, 1),
    ] {
        let share = submit(params).expect(params);
        assert_eq!((share.sender, share.job, share.nonce), (None, job, nonce));
    }
    let address = "xet:6eadzwf5xdacts6fs4y3csmnsmy4mcxewqt3xyygwfx0hm0tm32sqxdy9zk";
    for (name, is_sender) in [
        (address, true),
        (&*format!(" {}.rig1", address.to_uppercase()), true),
        ("xet:rig1", false),
        ("rig1", false),
    ] {
        let share = submit(&format!(r#"["{name}","1f","1"]"#)).unwrap();
        assert_eq!(share.sender.as_deref(), is_sender.then_some(name));
    }
    for params in [
        r#"[]"#,
        r#"["w","1f"]"#,
        r#"["w","1f",""]"#,
        r#"["w","1f","00000000000000000"]"#,
        r#"["w","1f","+1"]"#,
        r#"["w","1f",5]"#,
        r#"["w","job","1"]"#,
        r#"["w",null,"1"]"#,
        r#"["w","1f","ÿ"]"#,
    ] {
        assert!(submit(params).is_err(), "{params}");
    }
}

#[test]
fn other_methods() {
    assert_eq!(call(r#"{"id":5,"method":"mining.pong"}"#), Call::Ignored);
    assert_eq!(call(r#"{"id":5,"result":"pong"}"#), Call::Ignored);
    assert_eq!(call(r#"{"id":5,"method":"mining.hashrate","params":[1000]}"#), Call::NoOp);
    assert_eq!(
        call(r#"{"id":5,"method":"mining.nonsense"}"#),
        Call::Unknown("mining.nonsense".into())
    );
}

#[test]
fn lines_are_compact_with_fixed_key_order() {
    let id = parse(r#"{"id":4,"method":"mining.ping"}"#).unwrap().id;
    assert_eq!(
        text(|out| write_error(
            out,
            &id,
            &RequestRejection::for_share(RejectReason::LowDifficulty, "a \"b\"")
        )),
        "{\"id\":4,\"result\":null,\"error\":{\"code\":23,\"message\":\"a \\\"b\\\"\",\"data\":null}}\n"
    );
    assert_eq!(
        text(|out| write_result(out, &id, &true, true)),
        "{\"id\":4,\"result\":true,\"error\":null}\n"
    );
    assert_eq!(
        text(|out| write_set_difficulty(out, 50_000)),
        "{\"id\":null,\"method\":\"mining.set_difficulty\",\"params\":[50000]}\n"
    );
    assert_eq!(
        text(|out| write_notify(out, 0xabc, 0x19726d97f49, &[0x11; 32], "xel/v3")),
        format!(
            "{{\"id\":null,\"method\":\"mining.notify\",\"params\":[\"0000000000000abc\",\"0000019726d97f49\",\"{}\",\"xel/v3\",true]}}\n",
            "11".repeat(32)
        )
    );
    assert_eq!(text(write_ping), "{\"id\":1,\"method\":\"mining.ping\"}\n");
    assert_eq!(
        text(|out| write_print(out, Level::Error, "x")),
        "{\"id\":null,\"method\":\"mining.print\",\"params\":[2,\"x\"]}\n"
    );
}
