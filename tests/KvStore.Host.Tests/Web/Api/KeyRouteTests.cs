using System.Globalization;
using KvStore.Hosting.Web.Api;

namespace KvStore.Host.Tests.Web.Api;

[Collection(SharedNode.Name)]
public sealed class KeyRouteTests(SharedNode shared)
{
    private const string Login = "Host: localhost\r\nAuthorization: Basic OnNlY3JldA==";

    private ApiClient Api => shared.Admin;

    [Fact]
    public async Task A_string_is_put_read_and_deleted()
    {
        (await Api.PutAsync("keys/greeting", "héllo")).Outcome.ShouldBe("204");
        (await Api.GetAsync("keys/greeting")).Text.ShouldBe(
            """{"key":"greeting","type":"string","ttlMs":null,"length":6,"value":"héllo","cursor":null}""");
        (await Api.SendAsync("DELETE", "keys/greeting")).Outcome.ShouldBe("204");
        (await Api.GetAsync("keys/greeting")).Outcome.ShouldBe("404 NOTFOUND");
        (await Api.SendAsync("DELETE", "keys/greeting")).Outcome.ShouldBe("404 NOTFOUND");
    }

    [Fact]
    public async Task A_string_that_is_too_long_for_a_reply_has_only_its_length()
    {
        await Api.RunAsync("SETBIT bitmap 4294967295 1");

        (await Api.GetAsync("keys/bitmap")).Text.ShouldBe(
            """{"key":"bitmap","type":"string","ttlMs":null,"length":536870912,"value":null,"cursor":null}""");
        (await Api.SendAsync("DELETE", "keys/bitmap")).Outcome.ShouldBe("204");
    }

    [Fact]
    public async Task The_query_sets_the_database_and_the_expiry()
    {
        await Api.PutAsync("keys/expiring?db=3&ttlMs=86400000", "v");
        (await Api.GetAsync("keys/expiring")).Status.ShouldBe(404);
        var ttl = (await Api.GetAsync("keys/expiring?db=3"))["ttlMs"];
        long.Parse(ttl, CultureInfo.InvariantCulture).ShouldBeInRange(1, 86_400_000);
    }

    [Fact]
    public async Task Binary_keys_and_values_are_kept_exactly()
    {
        await Api.SendAsync("PUT", "key?name=%00%FF", new ByteArrayContent([0xC3, 0x28, 0]));
        var answer = await Api.GetAsync("key?name=%00%FF");
        (answer["key"], answer["value"]).ShouldBe(("""{"base64":"AP8="}""", """{"base64":"wygA"}"""));
        using var raw = shared.Node.Client(":secret");
        raw.Headers.Add("Accept", "application/octet-stream");
        (await raw.GetAsync("key?name=%00%FF")).Body.ShouldBe([0xC3, 0x28, 0]);
        (await raw.GetAsync("keys/missing")).Outcome.ShouldBe("404 NOTFOUND");
    }

    [Theory]
    [InlineData("application/octet-stream, */*;q=0.1", true)]
    [InlineData("Application/Octet-Stream, */*", true)]
    [InlineData("application/json;q=0.5, application/*", true)]
    [InlineData("application/octet-stream;q=0.5, */*", false)]
    [InlineData("application/octet-stream;q=0", false)]
    [InlineData("application/octet-stream, application/json", false)]
    [InlineData("text/html, */*;q=0.8", false)]
    [InlineData("not a type", false)]
    public async Task The_qualities_in_Accept_choose_between_bytes_and_JSON(string accept, bool isRaw)
    {
        await Api.PutAsync("keys/negotiated", "bytes");
        using var client = shared.Node.Client(":secret");
        client.Headers.TryAddWithoutValidation("Accept", accept);
        (await client.GetAsync("keys/negotiated")).Text.ShouldStartWith(isRaw ? "bytes" : "{\"key\":");
    }

    [Theory]
    [InlineData("/api/v1/keys/a/b%2Fc", "a/b/c")]
    [InlineData("/api/v1/keys/a+b%20c%2541", "a+b c%41")]
    [InlineData("/api/v1/keys/100%zz%", "100%zz%")]
    [InlineData("/api/v1/key?name=a+b%26c", "a b&c")]
    [InlineData("/api/v1/key?name=..", "..")]
    [InlineData("/api/v1/key?name=", "")]
    [InlineData("http://localhost/api/v1/keys/absolute/form?name=other", "absolute/form")]
    public async Task A_request_target_names_its_key(string target, string key)
    {
        await Api.PutAsync($"key?name={Uri.EscapeDataString(key)}", "found");
        (await shared.Node.SendRawAsync($"GET {target} HTTP/1.1\r\n{Login}")).ShouldContain($"{{\"key\":\"{key}\",");
    }

    [Theory]
    [InlineData("list", "RPUSH {0} m{1}", "\"m7\"")]
    [InlineData("set", "SADD {0} m{1}", "\"m7\"")]
    [InlineData("hash", "HSET {0} f{1} v{1}", """["f7","v7"]""")]
    [InlineData("zset", "ZADD {0} {1}.5 m{1}", """["m7","7.5"]""")]
    [InlineData("stream", "XADD {0} {1}-1 f v{1}", """["7-1",[["f","v7"]]]""")]
    public async Task Each_collection_is_read_page_by_page(string type, string add, string seventh)
    {
        const int Members = 600;
        var key = $"paged:{type}";
        await Api.RunAsync(
            [.. Enumerable.Range(1, Members).Select(i => string.Format(CultureInfo.InvariantCulture, add, key, i))]);
        var (members, pages) = await ReadPagesAsync($"keys/{key}?count=200", "value");
        pages.Count.ShouldBeGreaterThan(1);
        pages.Select(static page => (page["type"], page["length"])).Distinct().ShouldBe([(type, $"{Members}")]);
        members.ShouldBeUnique();
        members.Count.ShouldBe(Members);
        members.ShouldContain(seventh);
    }

    [Fact]
    public async Task A_JSON_document_is_read_as_text()
    {
        await Api.RunAsync(["JSON.SET document $ [1.0]"]);
        var page = await Api.GetAsync("keys/document");
        (page["type"], page["length"], page["value"]).ShouldBe(("ReJSON-RL", "5", "[1.0]"));
    }

    [Fact]
    public async Task Keys_are_listed_by_pattern_and_type_page_by_page()
    {
        await Api.RunAsync(
            ["SELECT 5", "SADD x:set m", "SET y 1", .. Enumerable.Range(0, 300).Select(static i => $"SET x:{i} v")]);
        var (keys, pages) = await ReadPagesAsync("keys?db=5&match=x:*&count=100", "keys");
        pages.Count.ShouldBeGreaterThan(1);
        keys.Distinct(StringComparer.Ordinal).Count().ShouldBe(301);
        (await Api.GetAsync("keys?db=5&type=set")).Text
            .ShouldBe("""{"keys":[{"key":"x:set","type":"set","ttlMs":null}],"cursor":null}""");
    }

    [Fact]
    public async Task A_user_without_SELECT_and_PTTL_can_list_database_0_and_gets_403_for_the_rest()
    {
        using var narrow = shared.Node.Client("narrow:n");
        (await narrow.PutAsync("keys/narrow:a", "v")).Outcome.ShouldBe("204");
        (await narrow.GetAsync("keys?match=narrow:a"))["keys"]
            .ShouldBe("""[{"key":"narrow:a","type":"string","ttlMs":null}]""");
        (await narrow.GetAsync("keys/narrow:a")).Outcome.ShouldBe("403 NOPERM");
        (await narrow.PutAsync("keys/narrow:a?db=1", "v")).Outcome.ShouldBe("403 NOPERM");
        (await narrow.PutAsync("keys/other", "v")).Outcome.ShouldBe("403 NOPERM");
    }

    [Theory]
    [InlineData("key", "400 INVALID")]
    [InlineData("keys?count=0", "400 INVALID")]
    [InlineData("keys?count=1001", "400 INVALID")]
    [InlineData("keys?db=-1", "400 INVALID")]
    [InlineData("keys?db=16", "400 ERR")]
    [InlineData("keys?cursor=x", "400 ERR")]
    [InlineData("keys?consistency=x", "400 ERR")]
    [InlineData("history?since=x", "400 INVALID")]
    public async Task A_wrong_parameter_is_a_client_error(string path, string outcome) =>
        (await Api.GetAsync(path)).Outcome.ShouldBe(outcome);

    [Theory]
    [InlineData("default")]
    [InlineData("read+default+write+default+conditional+leader")]
    public async Task A_request_takes_a_level_or_the_report_of_CONSISTENCY(string levels) =>
        (await Api.GetAsync($"keys?consistency={levels}")).Outcome.ShouldBe("200");

    [Fact]
    public async Task A_body_over_the_limit_is_refused_before_it_is_read() =>
        (await shared.Node.SendRawAsync(
            $"PUT /api/v1/keys/big HTTP/1.1\r\n{Login}\r\nContent-Length: {ApiRequest.MaxBodyBytes + 1}"))
            .ShouldContain("\"code\":\"TOOLARGE\"");

    private async Task<(List<string> Items, List<ApiAnswer> Pages)> ReadPagesAsync(string path, string property)
    {
        List<ApiAnswer> pages = [await Api.GetAsync(path)];
        while (pages[^1]["cursor"] is { Length: > 0 } cursor)
            pages.Add(await Api.GetAsync($"{path}&cursor={cursor}"));
        var items = pages.SelectMany(page => page.Json.GetProperty(property).EnumerateArray());
        return ([.. items.Select(static item => item.GetRawText())], pages);
    }
}
