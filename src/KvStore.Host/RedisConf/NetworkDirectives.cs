using System.Net;
using KvStore.Engine;
using KvStore.Engine.Seam;

namespace KvStore.Host.RedisConf;

/// <summary>Translates the addresses, the ports, the Unix socket and TLS.</summary>
internal static class NetworkDirectives
{
    private const int RedisPort = 6379;
    private const string Host = "kv.gateway.host";
    private const string Port = "kv.gateway.port";
    private const string Protection = "kv.gateway.protected-mode";
    private const string Tls = "kv.gateway.tls";

    public static void Translate(Translation conf, LoginSource login)
    {
        conf.Set("kv.gateway.resp-only", true, cause: null);
        conf.Map("unixsocket", conf.PathOf);
        var mode = conf.Take("unixsocketperm");
        conf.Set("kv.gateway.unix-socket-mode", mode?.Text ?? "0", mode);
        TranslateAddresses(conf, login);
        conf.Map("replica-announce-ip", static d => d.Text);
        conf.Map("replica-announce-port", static d => d.Number(IPEndPoint.MaxPort));
        TranslatePeerCertificate(conf);

        var port = conf.Take("port");
        var number = port?.Number(IPEndPoint.MaxPort) ?? RedisPort;
        if (number > 0)
            conf.Set(Port, number, port);
        if (conf.Take("tls-port") is { } tls && tls.Number(IPEndPoint.MaxPort) > 0)
        {
            conf.Set(number > 0 ? $"{Tls}.port" : Port, tls.Number(), tls);
            TranslateTls(conf, tls);
        }
        else if (number == 0)
        {
            if (conf.Take("unixsocket") is not { Text: not "" } && !conf.Native.Has("kv.gateway.unix-socket"))
                throw port!.Error("0 turns TCP off, and needs unixsocket or tls-port; --gateway-port 0 picks a port");
            conf.Set("kv.gateway.tcp", false, port);
        }
    }

    private static void TranslateAddresses(Translation conf, LoginSource login)
    {
        var (bind, protection) = (conf.Take("bind"), conf.Take("protected-mode"));
        var isProtected = protection?.IsYes
            ?? (conf.Native.GetBoolean("kv.protected-mode", true) && conf.Native.GetBoolean(Protection, true));
        conf.Map("protected-mode", static d => d.IsYes);
        if (conf is { IsOpenImage: true, HasRedisDefaults: true } && login == LoginSource.None && protection is null
            && !conf.Native.Has("kv.protected-mode") && !conf.Native.Has(Protection))
        {
            isProtected = false;
            conf.Set(Protection, false, cause: null);
            conf.Warnings.Add("protected mode is off, as in Redis's image: whoever reaches the client port may read "
                + "and delete all data. Set requirepass or kv.clients.password-file");
        }
        if (bind is not { IsFlag: true } && (conf.Native.Has(Host) || !conf.HasRedisDefaults))
        {
            if (bind is not null)
                conf.Warn(bind, $"is ignored, because {Host} is set too");
            return;
        }
        var opensAll = login == LoginSource.Directive || protection is { IsYes: false };
        var hosts = (bind?.Words ?? (opensAll ? ["*", "-::*"] : ["localhost", "-::1"]))
            .Select(word => (Address: AddressOf(word.TrimStart('-'), bind), IsOptional: word[0] == '-'))
            .ToList();
        if (hosts.Count == 0)
            throw bind!.Error("needs an address; \"port 0\" turns TCP off");
        var asksForLoopback = bind is not null && hosts.TrueForAll(static host => IPAddress.IsLoopback(host.Address));
        if (isProtected && login == LoginSource.None && !asksForLoopback)
        {
            // Redis would listen there, and refuse every client.
            conf.Warnings.Add("protected mode without a password: only clients on this machine can connect");
            hosts = [(IPAddress.Loopback, false), (IPAddress.IPv6Loopback, true)];
        }
        // A wildcard covers its family, whose other addresses could not be bound beside it.
        foreach (var any in hosts.Select(static h => h.Address).Intersect([IPAddress.Any, IPAddress.IPv6Any]).ToList())
            hosts.RemoveAll(host => host.Address.AddressFamily == any.AddressFamily && !host.Address.Equals(any));
        // The first is the one that clients are told. As kv.gateway.host, "::" would open IPv4 too.
        hosts = [.. hosts.DistinctBy(static host => host.Address).OrderBy(static host =>
            (host.Address.Equals(IPAddress.IPv6Any), host.IsOptional, IPAddress.IsLoopback(host.Address)))];
        if (hosts[0].Address.Equals(IPAddress.IPv6Any))
            hosts.Insert(0, (IPAddress.Loopback, false));
        conf.Set(Host, hosts[0].Address.ToString(), bind);
        var others = hosts.Skip(1).Select(static host => (host.IsOptional ? "-" : "") + host.Address);
        conf.Set("kv.gateway.other-hosts", others, bind);
    }

    private static IPAddress AddressOf(string word, Directive? bind) => word switch
    {
        "*" => IPAddress.Any,
        "::*" => IPAddress.IPv6Any,
        "localhost" => IPAddress.Loopback,
        _ => IPAddress.TryParse(word, out var address) ? address : throw bind!.Error("takes IP addresses or localhost"),
    };

    // Redis shows this certificate to its master. DotNetty has only one for both directions.
    private static void TranslatePeerCertificate(Translation conf)
    {
        if (!conf.HasPeerTls || ActorEngine.Transport(conf.Native) != TransportFeatures.Own)
            return;
        conf.Map("tls-client-cert-file", conf.PathOf);
        conf.Map("tls-client-key-file", conf.PathOf);
        conf.Map("tls-client-key-file-pass", static d => d.Text);
    }

    private static void TranslateTls(Translation conf, Directive port)
    {
        UnsupportedDirectives.CheckTls(conf);
        // Without a certificate, the port would serve plaintext.
        if (conf.Take("tls-cert-file") is not { Text: not "" })
            throw port.Error("needs tls-cert-file");
        conf.Map("tls-cert-file", conf.PathOf);
        conf.Map("tls-key-file", conf.PathOf);
        conf.Map("tls-key-file-pass", static d => d.Text);
        conf.Map("tls-ca-cert-file", conf.PathOf);
        conf.Map("tls-auth-clients-user", static d => d.Choose(("CN", true), ("off", false)));
        var clients = conf.Take("tls-auth-clients");
        var shown = clients?.Choose(("yes", "required"), ("no", "none"), ("optional", "optional")) ?? "required";
        if (shown != "none" && conf.Take("tls-ca-cert-file") is null)
            throw port.Error("needs the clients' authorities in one tls-ca-cert-file, or \"tls-auth-clients no\"");
        conf.Set($"{Tls}.client-certificates", shown, clients ?? port);
    }
}
