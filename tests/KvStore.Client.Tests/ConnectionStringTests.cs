using StackExchange.Redis;

namespace KvStore.Client.Tests;

public sealed class ConnectionStringTests
{
    private const string Secret = "s3cret";

    private static readonly string[] Signs =
        [",", "@", ":", "/", "?", "#", "&", "=", ";", " ", "%", "%40", "[", "]", "://", ":80", "$", "é", "+", "\n"];

    [Theory]
    [InlineData("n1:7000, n2 ,[::1]:7001,::2", "n1:7000 n2:6100 [::1]:7001 [::2]:6100|||False|0")]
    [InlineData("redis:6379,/run/kv.sock,my_host", "redis:6379 /run/kv.sock:6100 my_host:6100|||False|0")]
    [InlineData("n1,abortConnect=false,db=,n2", "n1:6100 n2:6100|||False|0")]
    [InlineData("n1:6100,password=s3cret,ssl=true", "n1:6100||s3cret|True|0")]
    [InlineData("n1,password=redis://a@b==", "n1:6100||redis://a@b==|False|0")]
    [InlineData("password=p,n1:7000", "n1:7000||p|False|0")]
    [InlineData("n1,password=p,n2:7000", "n1:6100 n2:7000||p|False|0")]
    [InlineData("encode=%,n1,maxLeased=4,password=a%2C+%25%20", "n1:6100||a,+% |False|0")]
    [InlineData("redis://n1", "n1:6379|||False|0")]
    [InlineData(" REDISS://:p@n1:6100/ ", "n1:6100||p|True|0")]
    [InlineData("redis://a%3An:p%2C%40+%C3%A9@[::1]/15", "[::1]:6379|a:n|p,@+é|False|15")]
    [InlineData("redis://ann:p@s,s/w?o#r:d@n1:1,n2:2/3", "n1:1 n2:2|ann|p@s,s/w?o#r:d|False|3")]
    [InlineData("valkey://:ab/c+d==@n1", "n1:6379||ab/c+d==|False|0")]
    [InlineData("redis://ann@n1?password=a%26b&db=2&tls=true", "n1:6379|ann|a&b|True|2")]
    [InlineData("rediss://n1?ssl=false", "n1:6379|||True|0")]
    public void A_string_gives_the_endpoints_the_login_TLS_and_the_database(string text, string expected)
    {
        var o = KvClientOptions.Parse(text);

        $"{string.Join(' ', o.Endpoints)}|{o.User}|{o.Password}|{o.UseTls}|{o.Database}".ShouldBe(expected);
    }

    [Theory]
    [InlineData("connectTimeout=5s")]
    [InlineData("consistency=strong")]
    [InlineData("consistancy=one")]
    [InlineData("defaultDatabase=1024")]
    [InlineData("keyPrefix=shop")]
    [InlineData("channelPrefix=shop")]
    [InlineData("tunnel=proxy")]
    [InlineData("checkCertificateRevocation=true")]
    [InlineData("n9:61OO")]
    [InlineData("a b=c")]
    public void One_mistake_anywhere_is_refused(string mistake)
    {
        string[] parts = ["n1:1", "consistency=linearizable", "user=ann", "password=p", "defaultDatabase=2", "n2:2"];
        for (var at = 0; at <= parts.Length; at++)
        {
            var text = string.Join(',', [.. parts[..at], mistake, .. parts[at..]]);

            Should.Throw<FormatException>(() => KvClientOptions.Parse(text), text);
        }
    }

    [Fact]
    public void It_can_set_the_level_and_discovery_and_keeps_a_name_that_nodes_accept()
    {
        var options = KvClientOptions.Parse("n1,consistency=linearizable,discoversNodes=true,name=my shop");

        options.Consistency.ShouldBe(KvConsistency.Linearizable);
        options.DiscoversNodes.ShouldBeTrue();
        options.Name.ShouldBe("myshop");
    }

    [Fact]
    public void Options_mean_the_same_as_in_StackExchange_Redis()
    {
        string[] parts =
        [
            "user=ann", "password=p@s:s/w%40==", " PASSWORD = a b ", "ssl=True", "ssl=false", "ssl=1", "ssl=no", "",
            "sslHost=kv.example", "name=shop", "defaultDatabase=3", "connectTimeout=700", "syncTimeout=800",
            "asyncTimeout=900", "abortConnect=False", "allowAdmin=true", "connectRetry=5", "keepAlive=60", "$INFO=",
            "sslProtocols=Tls12|Tls13", "protocol=resp3", "tiebreaker=", "serviceName=kv", "version=7.4",
        ];
        var random = new Random(1);
        for (var run = 0; run < 200; run++)
        {
            var text = "10.0.0.1:6100, [::1]:7000,connectTimeout=1,syncTimeout=2,"
                + string.Join(',', random.GetItems(parts, random.Next(8)));
            var theirs = ConfigurationOptions.Parse(text);
            foreach (var ours in new[] { text, theirs.ToString(includePassword: true) }.Select(KvClientOptions.Parse))
            {
                string.Join(' ', ours.Endpoints).ShouldBe(string.Join(' ', theirs.EndPoints), text);
                (ours.User, ours.Password, ours.UseTls, ours.TlsHost, ours.Name).ShouldBe(
                    (theirs.User, theirs.Password, theirs.Ssl, theirs.SslHost, theirs.ClientName), text);
                ours.Database.ShouldBe(theirs.DefaultDatabase ?? 0, text);
                ours.ConnectTimeout.ShouldBe(TimeSpan.FromMilliseconds(theirs.ConnectTimeout), text);
                ours.ReplyTimeout.ShouldBe(TimeSpan.FromMilliseconds(theirs.AsyncTimeout), text);
            }
        }
    }

    [Theory]
    [InlineData("n1,password=s3cret,sll=true", "option 2 is unknown")]
    [InlineData("n1,useSsl=on,password=s3cret", "'useSsl' is unknown")]
    [InlineData("n1,password=s3cret,ssl=ture", "ssl must be")]
    [InlineData("n1,password=s3cret,ssl", "needs a port")]
    [InlineData("n1,password=s3cret,syncTimeout=5;ssl=true", "syncTimeout must be")]
    [InlineData("n1,pwd=s3cret", "unknown")]
    [InlineData("n1,ssl=true;password=a,s3cret", "follows the password")]
    [InlineData("n1,password:a,s3cret", "endpoint 2")]
    [InlineData("n1,password=a,s3cret", "needs a port")]
    [InlineData("n1,password=a,s3cret=b", "option 2 is unknown")]
    [InlineData("n1,n2:61OO,n3,db=x", "endpoint 2")]
    [InlineData("redis://n1?consistancy=all", "'consistancy' is unknown")]
    [InlineData("redis://n1?db=x&db=1", "db must be")]
    [InlineData("password=s3cret", "no endpoint")]
    [InlineData("n1:6100;password=s3cret", "commas")]
    [InlineData("ann:s3cret@n1:6100", "endpoint 1")]
    [InlineData("redis://ann:s3cret", "endpoint 1")]
    [InlineData("redis://:s3cret@n1/1024", "0 to 1023")]
    [InlineData("redis://n1?password=a@s3cret", "ambiguous")]
    [InlineData("redis://:s3cret@n1,redis://:s3cret@n2", "one URL")]
    [InlineData("https://:s3cret@n1", "must begin with")]
    public void An_error_gives_the_reason_without_the_text(string text, string reason)
    {
        var error = Should.Throw<FormatException>(() => KvClientOptions.Parse(text));

        error.Message.ShouldContain(reason);
        error.ToString().ShouldNotContain(Secret);
        Should.Throw<FormatException>(() => KvEndpoint.Parse(text)).ToString().ShouldNotContain(Secret);
    }

    [Theory]
    [Trait("Category", FuzzRuns.Category)]
    [InlineData("n1,password=", "")]
    [InlineData("n1,password=", ",ssl=true")]
    [InlineData("password=", ",n1:6100")]
    [InlineData("n1;password=", "")]
    [InlineData("redis://ann:", "@n1:6100/1")]
    [InlineData("redis://", "@n1")]
    [InlineData("redis:/:", "@n1")]
    [InlineData("redis://n1?password=", "")]
    [InlineData("redis://n1,password=", "")]
    public void No_part_of_an_unescaped_password_becomes_a_host_or_an_error(string before, string after)
    {
        foreach (var text in Passwords().Select(password => before + password + after))
        {
            try
            {
                // In a list, ",host:80" is an endpoint wherever it stands.
                var options = KvClientOptions.Parse(text);
                options.Endpoints.Where(endpoint => endpoint.Port != 80 || before.Contains('/'))
                    .ShouldHaveSingleItem(text).Host.ShouldBe("n1", text);
            }
            catch (FormatException error)
            {
                error.Message.ShouldNotContain(Secret, customMessage: text);
                error.InnerException.ShouldBeNull();
            }
        }
    }

    [Fact]
    [Trait("Category", FuzzRuns.Category)]
    public void A_URL_can_carry_any_escaped_password()
    {
        foreach (var password in Passwords())
            KvClientOptions.Parse($"redis://:{Uri.EscapeDataString(password)}@n1").Password.ShouldBe(password);
    }

    [Fact]
    public async Task The_password_that_an_old_server_repeats_is_cut_from_its_error()
    {
        using var node = new FakeNode(static _ => "");
        node.Hello = $"-ERR unknown command `HELLO`, with args beginning with: `3`, `AUTH`, `default`, `{Secret}`\r\n";
        await using var connection = await KvConnection.OpenAsync(node.Endpoint, new() { Password = Secret });

        var error = await Should.ThrowAsync<KvErrorException>(() => connection.CheckAsync());

        error.Message.ShouldBe("ERR unknown command `HELLO`");
    }

    private static IEnumerable<string> Passwords()
    {
        var random = new Random(1);
        string Piece(int _) => random.Next(3) == 0 ? Secret : Signs[random.Next(Signs.Length)];
        for (var run = 0; run < FuzzRuns.Of(20_000); run++)
            yield return string.Concat(Enumerable.Range(0, random.Next(1, 9)).Select(Piece));
    }
}
