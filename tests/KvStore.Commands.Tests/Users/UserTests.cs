using KvStore.Commands.Sessions;
using KvStore.Commands.Users;
using KvStore.Protocol.Resp;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Sessions;

namespace KvStore.Commands.Tests.Users;

/// <summary>What the answers of single commands don't show of users.</summary>
[Trait("Category", "Gate")]
public sealed class UserTests : IDisposable
{
    private readonly TestStore _store = new();

    public void Dispose() => _store.Dispose();

    [Fact]
    public void What_changes_of_a_user_holds_for_its_connections_at_once()
    {
        var client = Enter("ACL SETUSER alice on nopass ~* &* +@all\n", "alice");
        _store.SendAs(client, "SET k v\nMULTI\nSET k w\n").ShouldBe("OK\nOK\nQUEUED\n");
        _store.Send("ACL SETUSER alice -set\n").ShouldBe("OK\n");
        _store.SendAs(client, "SET k x\n")
            .ShouldStartWith("ERR NOPERM User alice has no permissions to run the 'set'");
        _store.SendAs(client, "DISCARD\nMULTI\nGET k\n").ShouldBe("OK\nOK\nQUEUED\n");
        _store.Send("ACL SETUSER alice resetkeys\n").ShouldBe("OK\n");
        _store.SendAs(client, "EXEC\n").ShouldContain("for the following reason: no permission to touch the specified "
            + "keys");
        _store.Send("GET k\n").ShouldBe("v\n");
    }

    [Fact]
    public void The_log_says_multi_for_a_command_that_is_refused_when_it_is_queued()
    {
        var client = Enter("ACL SETUSER alice on nopass ~* +@all -incr\n", "alice");
        _store.SendAs(client, "MULTI\nINCR k\n");
        _store.Resp("ACL", "LOG").ShouldContain("context\r\n$5\r\nmulti\r\n");
    }

    [Theory]
    [InlineData("MYID", false)]
    [InlineData("SLOTS", false)]
    [InlineData("SHOW", true)]
    public void A_client_s_search_for_the_leader_is_refused_without_an_entry_in_the_log(string step, bool isLogged)
    {
        var client = Enter("ACL SETUSER alice on nopass ~* +@read +@write +@connection\n", "alice");

        _store.SendAs(client, $"KVCLUSTER {step}\n").ShouldContain("NOPERM");

        _store.Resp("ACL", "LOG").Contains("kvcluster", StringComparison.Ordinal).ShouldBe(isLogged);
    }

    [Fact]
    public void The_log_is_cut_to_acllog_max_len_with_the_next_refusal()
    {
        var client = Enter("ACL SETUSER alice on nopass +@all\n", "alice");
        _store.SendAs(client, "GET a\nGET b\nGET c\nGET d\n");
        _store.Send("CONFIG SET acllog-max-len 2\n").ShouldBe("OK\n");
        _store.SendAs(client, "GET e\n");
        _store.Resp("ACL", "LOG").ShouldStartWith("*2\r\n");
    }

    [Fact]
    public void Who_is_deleted_is_disconnected_and_so_is_a_subscriber_who_loses_a_channel()
    {
        var client = Enter("ACL SETUSER alice on nopass ~* &a* &b +@all\n", "alice");
        _store.SendAs(client, "SUBSCRIBE a1\n");
        _store.Send("ACL SETUSER alice resetchannels &a* &b &c\n").ShouldBe("OK\n");
        _store.ServerInfo.Disconnected.ShouldBeEmpty();
        _store.Send("ACL SETUSER alice resetchannels &b\n").ShouldBe("OK\n");
        _store.ServerInfo.Disconnected.ShouldBe([client]);
        var another = Enter("", "alice");
        _store.Send("ACL DELUSER alice\n").ShouldBe("1\n");
        _store.ServerInfo.Disconnected.ShouldBe([client, another]);
    }

    [Fact]
    public void A_wrong_password_is_looked_at_outside_of_the_store_and_answered_after_a_rest()
    {
        _store.Send("ACL SETUSER alice on >secret +@all\n").ShouldBe("OK\n");
        var client = TestStore.Connect(9);
        var batch = new CommandBatch(_store.Limits);
        var input = "AUTH alice wrong\nAUTH alice secret\n"u8.ToArray();
        new RequestParser(_store.Limits, StoreCommands.Table).Parse(input, batch);
        _store.Dispatcher.Run(batch, client).ShouldBe(BatchStatus.OutputFull);
        batch.Output.Length.ShouldBe(0);
        var work = client.Continuation.ShouldBeAssignableTo<IOutsideWork>()!;
        work.Run();
        work.Rest.ShouldBeGreaterThan(TimeSpan.Zero);
        _store.Dispatcher.Run(batch, client).ShouldBe(BatchStatus.Done);
        System.Text.Encoding.ASCII.GetString(batch.Output.Written).ShouldBe(
            "ERR WRONGPASS invalid username-password pair or user is disabled.\nOK\n");
        _store.Send("ACL LOG\n").ShouldContain("reason\nauth\ncontext\ntoplevel\nobject\nAUTH\nusername\nalice\n");
        _store.Send("INFO stats\n").ShouldContain("acl_access_denied_auth:1");
    }

    [Fact]
    public void A_password_that_is_taken_away_while_it_is_looked_at_lets_no_client_in()
    {
        _store.Replica.Definitions.PutUsers(("alice", $"on #{Credential.Of("secret"u8).Text} +@all")).ShouldBeNull();
        var client = TestStore.Connect(9);
        var batch = new CommandBatch(_store.Limits);
        new RequestParser(_store.Limits, StoreCommands.Table).Parse("AUTH alice secret\n"u8.ToArray(), batch);
        _store.Dispatcher.Run(batch, client).ShouldBe(BatchStatus.OutputFull);
        ((IOutsideWork)client.Continuation!).Run();
        _store.Send("ACL SETUSER alice resetpass >another\n").ShouldBe("OK\n");
        _store.Dispatcher.Run(batch, client).ShouldBe(BatchStatus.Done);
        System.Text.Encoding.ASCII.GetString(batch.Output.Written).ShouldStartWith("ERR WRONGPASS");
    }

    [Fact]
    public void In_a_transaction_nothing_is_hashed()
    {
        _store.Replica.Definitions.PutUsers(("alice", $"on #{Credential.Of("secret"u8).Text} +@all")).ShouldBeNull();
        _store.Send("MULTI\nAUTH alice secret\nEXEC\n").ShouldContain("for the first time inside a transaction");
        _store.IsClosed.ShouldBeTrue();
    }

    [Fact]
    public void A_user_of_some_keys_can_not_export_all()
    {
        var client = Enter("ACL SETUSER alice on nopass ~x:* +@all\n", "alice");
        _store.SendAs(client, "KVDATA EXPORT 0\n").ShouldStartWith("ERR NOPERM");
        _store.Send("ACL SETUSER alice ~* -@all +@read\n").ShouldBe("OK\n");
        _store.SendAs(client, "KVDATA EXPORT 0\n").ShouldStartWith("ERR NOPERM");
        _store.Send("ACL SETUSER alice +kvdata\n").ShouldBe("OK\n");
        _store.SendAs(client, "KVDATA EXPORT 0\n").ShouldNotStartWith("ERR");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_client_that_entered_before_the_users_were_loaded_enters_again(bool isLoading)
    {
        var client = TestStore.Connect(9);
        _store.ServerInfo.Sessions.Add(client);
        _store.SendAs(client, "PING\n").ShouldBe("PONG\n");
        _store.ServerInfo.Loading = isLoading;
        _store.Replica.Definitions.PutUsers(
            ("default", $"on #{Credential.Of("pw"u8).Text} ~* &* +@all")).ShouldBeNull();
        _store.ServerInfo.Disconnected.ShouldBe(isLoading ? [client] : []);
    }

    [Fact]
    public void A_configured_user_logs_in_by_any_name()
    {
        using var store = new TestStore(
            users: ConfiguredUsers.Read(StoreCommands.Table, "pw", ["user zoë on nopass ~* +@all"]));
        store.Send($"AUTH {User.NameOf("zoë")} x\n").ShouldBe("OK\n");
        store.Send("ACL WHOAMI\n").ShouldBe(User.NameOf("zoë") + "\n");
    }

    [Fact]
    public void No_password_is_told_by_anything_that_tells_of_commands()
    {
        _store.Send("CONFIG SET slowlog-log-slower-than 0\n").ShouldBe("OK\n");
        _store.Send("ACL SETUSER alice on >secret ~* +@all\nAUTH alice secret\nAUTH alice secret2\n");
        _store.Send("HELLO 3 AUTH alice secret\nCONFIG SET requirepass secret\n");
        _store.Send("RESET\n");
        foreach (var question in (string[])["ACL LIST", "ACL LOG", "SLOWLOG GET -1", "CONFIG GET *", "CLIENT LIST"])
            _store.Send(question + "\n").ShouldNotContain("secret");
    }

    [Fact]
    public void What_the_configuration_sets_can_only_be_changed_there()
    {
        var users = ConfiguredUsers.Read(StoreCommands.Table, "pw", ["user bob on nopass ~b:* +@read"]);
        using var store = new TestStore(users: users);
        store.Send("PING\nAUTH pw\nPING\n").ShouldBe("ERR NOAUTH Authentication required.\nOK\nPONG\n");
        store.Send("ACL USERS\n").ShouldBe("bob\ndefault\n\n");
        store.Send("ACL SETUSER bob on\n").ShouldStartWith("ERR user 'bob' is set in this node's configuration");
        store.Send("ACL DELUSER bob\n").ShouldStartWith("ERR user 'bob' is set in this node's configuration");
        store.Replica.Definitions.PutUsers(("bob", "on nopass ~* &* +@all")).ShouldBeNull();
        store.Send("ACL DRYRUN bob set b:1 x\n").ShouldContain("no permissions");
    }

    [Theory]
    [InlineData("", "a user without a name")]
    [InlineData("bob on +nothing", "user 'bob', rule 2: Unknown command or category name in ACL")]
    [InlineData("bob on #secret", "user 'bob', rule 2: The password hash must be")]
    [InlineData("default on", "user 'default' is set twice")]
    public void A_configured_user_that_is_wrong_is_named_without_its_password(string line, string says) =>
        Should.Throw<FormatException>(() => ConfiguredUsers.Read(StoreCommands.Table, "pw", [line]))
            .Message.ShouldStartWith(says);

    [Fact]
    public void A_hash_is_read_back_and_one_of_Redis_is_taken_over()
    {
        var credential = Credential.Of("secret"u8);
        Credential.TryParse(credential.Text, out var read).ShouldBeTrue();
        read!.IsKnown("secret"u8).ShouldBeNull();
        read.Verify("wrong"u8).ShouldBeFalse();
        read.Verify("secret"u8).ShouldBeTrue();
        read.IsKnown("wrong"u8).ShouldBe(false);
        read.IsKnown("secret"u8).ShouldBe(true);
        Credential.OfDigest("2bb80d537b1da3e38bd30361aa855686bde0eacd7162fef6a25fe97bf527a25b")
            .Verify("secret"u8).ShouldBeTrue();
        Credential.TryParse(credential.Text.Replace("210000", "2100000000"), out _).ShouldBeFalse();
    }

    [Theory]
    [InlineData("<secret")]
    [InlineData("!2bb80d537b1da3e38bd30361aa855686bde0eacd7162fef6a25fe97bf527a25b")]
    public void A_password_that_was_given_twice_is_taken_away_at_once(string removal)
    {
        const string digest = "#2bb80d537b1da3e38bd30361aa855686bde0eacd7162fef6a25fe97bf527a25b";
        _store.Send($"ACL SETUSER bob on >secret {digest}\nACL SETUSER bob {digest}\n").ShouldBe("OK\nOK\n");
        _store.Send($"ACL SETUSER bob {removal}\n").ShouldBe("OK\n");
        _store.Send("AUTH bob secret\n").ShouldStartWith("ERR WRONGPASS");
    }

    [Fact]
    public void A_client_whose_certificate_names_a_user_that_is_off_is_nobody_else()
    {
        var client = new ClientSession(9, "10.0.0.9:1", "10.0.0.1:6100", TestStore.StartMs)
        {
            CertificateName = "shop",
        };
        _store.SendAs(client, "PING\n").ShouldStartWith("ERR NOAUTH");
        _store.Send("ACL SETUSER shop on resetpass +ping\n").ShouldBe("OK\n");
        _store.SendAs(client, "PING\n").ShouldBe("PONG\n");
    }

    [Fact]
    public void Who_is_refused_is_logged_in_few_characters()
    {
        _store.Send($"AUTH {new string('x', 60_000)} y\n");
        _store.ServerInfo.Sessions.ShouldNotBeEmpty();
        _store.Send("ACL LOG\n").Length.ShouldBeLessThan(2000);
    }

    [Fact]
    public void Rules_that_Redis_takes_are_taken()
    {
        _store.Send("ACL SETUSER app on \">correct horse\" +@all -@blocking -@stream\n").ShouldBe("OK\n");
        _store.Send("AUTH app \"correct horse\"\n").ShouldBe("OK\n");
        _store.Resp("ACL", "SETUSER", "x\nmallory").ShouldStartWith("-ERR Usernames");
    }

    private ClientSession Enter(string before, string user)
    {
        _store.Send(before);
        var client = TestStore.Connect(_store.ServerInfo.Sessions.Count + 10);
        _store.ServerInfo.Sessions.Add(client);
        _store.SendAs(client, $"AUTH {user} x\n").ShouldBe("OK\n");
        return client;
    }
}
