using System.Collections;
using KvStore.Host.Configuration;

namespace KvStore.Host.Tests.Configuration;

public sealed class SettingShapeTests
{
    [Theory]
    [InlineData("kv.clients.users=alice on >secret", "kv.clients.users must be a list")]
    [InlineData("kv.web.hosts.first=secret", "kv.web.hosts must be a list")]
    [InlineData("kv.clients={ password = [secret] }", "kv.clients.password must be one value")]
    [InlineData("kv.gateway=6100", "kv.gateway must be a section")]
    [InlineData("kv gateway.port=1", "'kv gateway' is not a section")]
    [InlineData("KV.gateway.port=1", "'KV' is not a section")]
    public void A_setting_that_would_be_ignored_is_refused_without_its_value(string setting, string says)
    {
        var error = SetOption.ShouldBeRefused(setting);
        error.ShouldContain(says);
        error.ShouldNotContain("secret");
    }

    [Fact]
    public void A_password_may_begin_with_a_bracket()
    {
        SetOption.Load("kv.clients.password=[abc]").GetString("kv.clients.password").ShouldBe("[abc]");
        var text = HostConfiguration.Load(
            new NodeArguments(null, null, null, null, [], []), new Hashtable { ["KV__CLIENTS__PASSWORD"] = "{a!" });
        ConfigurationFactory.ParseString(text).GetString("kv.clients.password").ShouldBe("{a!");
    }

    [Fact]
    public void Numbered_settings_make_a_list()
    {
        var config = SetOption.Load("kv.web.hosts.1=b", "kv.web.hosts.0=a", "akka.cluster.roles.0=c");
        config.GetStringList("kv.web.hosts").ShouldBe(["a", "b"]);
        config.GetStringList("akka.cluster.roles").ShouldBe(["c"]);
    }
}
