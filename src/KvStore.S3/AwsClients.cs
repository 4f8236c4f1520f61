using Amazon;
using Amazon.Runtime;
using Amazon.Runtime.Credentials;
using Amazon.Runtime.Endpoints;
using Amazon.Runtime.SharedInterfaces;
using Amazon.S3;
using Amazon.S3.Model;
using Amazon.SecurityToken;
using Amazon.SecurityToken.Model;

namespace KvStore.S3;

/// <summary>Creates the SDK's clients so that they keep to a custom endpoint.</summary>
internal static class AwsClients
{
    public static AmazonS3Client CreateS3()
    {
        // The clients that the SDK makes for credentials need it too. Other applications keep their default.
        if (Environment.GetEnvironmentVariable("DOTNET_SYSTEM_NET_SOCKETS_INLINE_COMPLETIONS") == "1")
            AWSConfigs.HttpClientFactory ??= new BufferingClients();
        var config = new AmazonS3Config();
        var endpoint = Configure(config, Environment.GetEnvironmentVariable);
        var found = DefaultAWSCredentialsIdentityResolver.GetCredentials(config);
        var client = new AmazonS3Client(
            found is AssumeRoleWithWebIdentityCredentials role ? new WebIdentity(role) : found, config);
        if (endpoint is not null)
            Verify(client, endpoint, client.DetermineServiceOperationEndpoint(new ListBucketsRequest()));
        return client;
    }

    /// <summary>Completes a configuration, and returns its custom endpoint if it has one.</summary>
    public static Uri? Configure(AmazonS3Config config, Func<string, string?> variable)
    {
        config.HttpClientFactory = new BufferingClients();
        // Many compatible servers lack the newer checksums. Uploads have Content-MD5 instead.
        config.RequestChecksumCalculation = RequestChecksumCalculation.WHEN_REQUIRED;
        config.ResponseChecksumValidation = ResponseChecksumValidation.WHEN_REQUIRED;
        var endpoint = PinEndpoint(config, variable);
        // Most compatible servers have no host name for each bucket, but some accept nothing else.
        config.ForcePathStyle = endpoint is not null
            && !string.Equals(variable("AWS_S3_FORCE_PATH_STYLE"), "false", StringComparison.OrdinalIgnoreCase);
        return endpoint;
    }

    // Unless it is assigned, the SDK drops an endpoint from the environment in favor of the region's.
    private static Uri? PinEndpoint(ClientConfig config, Func<string, string?> variable)
    {
        if (config.ServiceURL is not { Length: > 0 } endpoint)
            return null;
        config.ServiceURL = endpoint;
        config.AuthenticationRegion = variable("AWS_REGION");
        return new(endpoint);
    }

    // Data for a private server must never go to Amazon, whichever SDK version an application has. No I/O.
    private static void Verify(AmazonServiceClient client, Uri endpoint, Endpoint chosen)
    {
        if (new Uri(chosen.URL).Authority == endpoint.Authority)
            return;
        client.Dispose();
        throw new IOException($"the AWS SDK ignores the custom endpoint, and would use {chosen.URL}");
    }

    private sealed class WebIdentity(AssumeRoleWithWebIdentityCredentials role)
        : AssumeRoleWithWebIdentityCredentials(role.WebIdentityTokenFile, role.RoleArn, role.RoleSessionName)
    {
        protected override ICoreAmazonSTS CreateClient()
        {
            var config = new AmazonSecurityTokenServiceConfig();
            if (PinEndpoint(config, Environment.GetEnvironmentVariable) is not { } endpoint)
                return base.CreateClient();
            var client = new AmazonSecurityTokenServiceClient(new AnonymousAWSCredentials(), config);
            Verify(client, endpoint, client.DetermineServiceOperationEndpoint(new AssumeRoleWithWebIdentityRequest()));
            return client;
        }
    }
}
